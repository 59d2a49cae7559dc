// The lint that finds errors which are caught and dropped.
import { expect, it } from '@jest/globals';
import { Linter } from 'eslint';
import { noDroppedError } from '../../scripts/lint/no-dropped-error.ts';

const lint = (code: string) =>
  new Linter()
    .verify(code, { plugins: { cfha: { rules: { rule: noDroppedError } } }, rules: { 'cfha/rule': 'error' } })
    .map(({ messageId, message }) => messageId ?? message);

it.each([
  ['try { a(); } catch {}', 'caught'],
  ['try { a(); } catch (error) { b(); }', 'caught'],
  ['try { a(); } catch (error) { void error; }', 'caught'],
  ['try { a(); } catch { if (b) throw new Error(); }', 'caught'],
  ['a().catch(() => undefined)', 'caught'],
  ['a().catch(function (error) { return []; })', 'caught'],
  ['a().then(() => true, () => false)', 'caught'],
  ["a.on('error', () => undefined)", 'caught'],
  ['const ignore = () => undefined; a().catch(ignore)', 'caught'],
  ['function ignore() {} const b = () => a().catch(ignore)', 'caught'],
  ['await Promise.allSettled([a()])', 'unread'],
  ['await tryProgram(job, argv)', 'unread'],
  ['void context.exec({ argv })', 'unread'],
  ["const script = 'rm a || true'", 'shell'],
  ['const script = `rm ${a} || :\n b`', 'shell'],
])('finds %s', (code, kind) => expect(lint(code)).toEqual([kind]));

it.each([
  'try { a(); } catch (error) { if (error.code !== "ENOENT") throw error; }',
  'try { a(); } catch ({ message }) { print(message); }',
  'try { a(); } catch { throw new Error("a has failed"); }',
  'try { a(); } finally { b(); }',
  'a().catch((error) => print(error))',
  'import { print } from "b"; a().catch(print)',
  'const b = (reject) => a().catch(reject)',
  'a().then(() => true)',
  'const results = await Promise.allSettled([a()])',
  'if ((await tryProgram(job, argv)).code !== 0) fail()',
  "const script = 'a || truncate b'",
  "const script = 'a || : >failed'",
])('accepts %s', (code) => expect(lint(code)).toEqual([]));
