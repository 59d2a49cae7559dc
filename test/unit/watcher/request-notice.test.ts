import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createAlarm, repeatTask } from '../../../lib/host/task-loop.ts';
import { noticeRequests } from '../../../watcher/request-notice.ts';

it('a request in the log ends the pause of a day, also after a rotation, and so does the end of the service', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'cfha-notice-'));
  const [file, stop, alarm] = [join(folder, 'log'), new AbortController(), createAlarm()];
  const notice = noticeRequests(file, alarm.ring);
  notice.renew();
  writeFileSync(file, 'Setting cfha-measured[db1]: x\n'.repeat(10));
  const rounds = [
    () => appendFileSync(file, 'Setting cfha-measure[db1]: (unset) -> 1\n'),
    () => writeFileSync(file, '<nvpair name="cfha-measure"/>\n'),
    () => stop.abort(),
  ];
  const task = () => {
    notice.renew();
    setImmediate(rounds.shift() ?? notice.end);
    return Promise.resolve();
  };
  await repeatTask(task, () => 86_400_000, { log: (line) => stop.abort(line), signal: stop.signal, alarm });
  notice.end();
  rmSync(folder, { recursive: true });
  expect(rounds).toEqual([]);
});
