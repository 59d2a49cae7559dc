import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, it } from '@jest/globals';
import { findProcess } from '../../../../lib/host/processes/processes.ts';
import { beginStopTrack, trackStop, type WorkerSample } from '../../../../sites/rules/serving/stop.ts';
import { sampleWorkers } from '../../../../sites/site/server-stop.ts';

const idle = { pid: 10, readBytes: 0, writtenBytes: 0, transferredBytes: 0, openFiles: [], diskWaits: undefined };

const follow = (...samples: (readonly WorkerSample[])[]) =>
  samples.reduce((track, sample, n) => trackStop(track, sample, n), beginStopTrack(0));

it.each<[string, Partial<WorkerSample>[], number, number]>([
  ['a checkpointer that writes', [{}, { transferredBytes: 1 }, { transferredBytes: 1 }], 1, 1],
  ['refused clients', [{}, { pid: 11, transferredBytes: 70 }, { pid: 12, transferredBytes: 90 }], 0, 0],
  ['one long fsync', [{}, { diskWaits: 5 }, { diskWaits: 5 }, {}], 0, 2],
  ['a slow disk that answers', [{}, { diskWaits: 5 }, { diskWaits: 6 }, {}], 2, 2],
])('follows a stop with %s', (_, ...[samples, advancedAtMs, busyAtMs]) => {
  expect(follow(...samples.map((one) => [{ ...idle, ...one }]))).toMatchObject({ advancedAtMs, busyAtMs });
});

it('sees the work of a grandchild, such as an archive command', async () => {
  const shell = spawn('sh', ['-c', 'sh -c "cat; true"; true']);
  const copyAndSample = async () => {
    shell.stdin.write('WAL');
    await once(shell.stdout, 'data');
    return [findProcess(shell.pid ?? 0) ?? []].flat().flatMap(sampleWorkers);
  };
  const track = follow(await copyAndSample(), await copyAndSample());
  shell.stdin.end();
  expect(track.advancedAtMs).toBe(1);
});
