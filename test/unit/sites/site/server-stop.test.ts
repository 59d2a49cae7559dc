import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { userInfo } from 'node:os';
import { expect, it } from '@jest/globals';
import { findProcess, listServerProcesses } from '../../../../lib/host/processes/processes.ts';
import { beginStopTrack, trackStop, type WorkerSample } from '../../../../sites/rules/serving/stop.ts';
import type { Site } from '../../../../sites/config/site.ts';
import { sampleWorkers } from '../../../../sites/site/server-stop.ts';
import { takeStep } from '../../../../sites/site/steps.ts';
import { childScripts, killPostmaster, startPretendServer } from '../../lib/postgres/server/pretend-processes.ts';

const idle = { pid: 10, readBytes: 0, writtenBytes: 0, transferredBytes: 0, openFiles: [], diskWaits: undefined };

const follow = (...samples: (readonly WorkerSample[])[]) =>
  samples.reduce((track, sample, n) => trackStop(track, sample, n), beginStopTrack(0));

it.each<[string, Partial<WorkerSample>[], number, number]>([
  ['a checkpointer that writes', [{}, { transferredBytes: 1 }, { transferredBytes: 1 }], 1, 1],
  ['refused clients', [{}, { pid: 11, transferredBytes: 70 }, { pid: 12, transferredBytes: 90 }], 0, 0],
  ['one long fsync', [{}, { diskWaits: 5 }, { diskWaits: 5 }, {}], 0, 2],
  ['a slow disk that answers', [{}, { diskWaits: 5 }, { diskWaits: 6 }, {}], 2, 2],
])('follows a stop with %s', (_, samples, advancedAtMs, busyAtMs) => {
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

it.each(['start server', 'stop server'] as const)('leaves systemd no orphan to wait for: %s', async (step) => {
  const server = await startPretendServer(childScripts.backend);
  await killPostmaster(server);
  const left: number[] = [];
  const site = {
    site: 'first',
    spec: { first: { host: 'a' }, postgres: { ...server.identity, service: 'postgresql' } },
    user: userInfo(),
    log: () => undefined,
    exec: () => {
      left.push(listServerProcesses(server.identity).length);
      return Promise.resolve({ code: 0, stdout: '', stderr: '' });
    },
  };
  await takeStep({ do: step }, site as unknown as Site);
  expect(left[0]).toBe(0);
});
