import { expect, it } from '@jest/globals';
import { listDowntimeNotes } from '../../../bootstrap/source/findings/downtime.ts';
import { aFile, aSpec } from './pretend-hosts.ts';

const server = { address: '192.0.2.50', user: 'postgres', password: { file: 'old.password' } };

it.each([
  [{ dump: server }, 10, ['19 min']],
  [{ dump: server }, 500, ['16 h']],
  [{ clone: server }, 10, ['4 min']],
  [{ clone: server }, 0, []],
  [{ clone: { ...server, follow: true } }, 10, []],
  [{ in_place: true }, 10, []],
])('the downtime of %j with %d GB', (source, gigabytes, durations) => {
  const spec = aSpec({ postgres: { ...aFile.postgres, source } });
  const notes = listDowntimeNotes(spec, { bytes: gigabytes * 2 ** 30, tablespaces: [] });
  expect(notes).toMatchObject(durations.map((duration) => ({ duration })));
});
