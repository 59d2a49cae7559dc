import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { listSecrets } from '../../../../bootstrap/context.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import { createPrinter } from '../../../../bootstrap/engine/output/printer.ts';
import { createCommandSideEffects } from '../../../../bootstrap/engine/side-effects.ts';
import { openLogFile, maskSecrets } from '../../../../lib/host/log.ts';
import { formatCommandLine, quoted } from '../../../../lib/host/processes/shell.ts';
import { aContext, PretendHosts } from '../../bootstrap/pretend-hosts.ts';

/** Passwords that every encoding changes. */
const awkward = [
  `it's "detouq"`,
  String.raw`kcab\hsals\\n`,
  'per%20cent%',
  'naïve-日本-🐘',
  '<&amp;>"',
  'colon:and\ttab',
  '$(reboot) `id`',
  'two\nlines of it',
  'right\u202eleft\u0007',
] as const;

const inSql = (secret: string): string => `'${secret.replaceAll("'", "''")}'`;
const encodings = [
  (secret: string) => secret,
  (secret: string) => JSON.stringify(secret),
  (secret: string) => JSON.stringify({ failed: JSON.stringify(secret) }),
  quoted,
  encodeURIComponent,
  inSql,
] as const;

/** None of its words is left. The encodings change what stands between them. */
const isHidden = (text: string, secret: string): boolean =>
  (secret.match(/[\p{L}\d🐘]{4,}/gu) ?? []).every(
    (word) => !text.includes(word) && !text.includes(encodeURIComponent(word)),
  );

describe.each(awkward)('the secret %j', (secret) => {
  it('is masked in each encoding but two at once', () => {
    for (const encode of encodings.filter((_, n) => n !== 2))
      expect(isHidden(maskSecrets(`before ${encode(secret)} after`, [secret]), secret)).toBe(true);
  });

  it('is in no log, whatever a message carries of it', async () => {
    const path = join(mkdtempSync(join(tmpdir(), 'cfha-masked-')), 'log');
    const log = await openLogFile(path, [secret]);
    const details = {
      failed: secret,
      argv: ['psql', '-c', inSql(secret)],
      deep: { [secret]: [{ again: `x${secret}y` }] },
    };
    log.write(`said ${secret}`, details);
    log.write('command', {
      failed: formatCommandLine(['sh', '-c', secret]),
      url: `http://x/?p=${encodeURIComponent(secret)}`,
    });
    await log.close();
    const text = readFileSync(path, 'utf8');
    expect(
      text
        .trimEnd()
        .split('\n')
        .map((line) => (JSON.parse(line) as { message: string }).message),
    ).toEqual([expect.stringContaining('said ***'), 'command']);
    expect(isHidden(text, secret)).toBe(true);
  });

  it.each([true, false])('is in no command line and in nothing that is printed (json %s)', async (json) => {
    const context = {
      ...aContext(),
      passwords: {
        fencing: { fencing: secret },
        replication: secret,
        owner: secret,
        roles: { exporter: secret },
        source: secret,
        quorum: secret,
        poolers: secret,
      },
    };
    const hosts = new PretendHosts(context);
    const commands = listGoals(context).flatMap((goal) => goal.commands(hosts.facts));
    expect(commands.length).toBeGreaterThan(40);
    for (const { run, summary: says } of commands) expect(isHidden(`${says} ${run.join(' ')}`, secret)).toBe(true);
    const shown: string[] = [];
    const printer = createPrinter({
      json,
      verbose: true,
      out: (text) => shown.push(text),
      err: (text) => shown.push(text),
    });
    const path = join(mkdtempSync(join(tmpdir(), 'cfha-masked-')), 'log');
    const log = await openLogFile(path, listSecrets(context));
    const failing = {
      run: () => Promise.resolve({ code: 1, stdout: '', stderr: `psql: ${inSql(secret)} ${JSON.stringify(secret)}\n` }),
    };
    const world = createCommandSideEffects({
      hosts: failing as never,
      printer,
      log,
      secrets: listSecrets(context),
      stopping: () => false,
      mayRestart: false,
    });
    for (const command of commands.slice(0, 3)) await world.act(command);
    await log.close();
    expect(shown.join('') + readFileSync(path, 'utf8')).toContain('***');
    expect(isHidden(shown.join('') + readFileSync(path, 'utf8'), secret)).toBe(true);
  });
});
