// Options, report archives and HTTP traffic, given to the built executable.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { canConnect } from '../../../../lib/host/network/port-probe.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { limits } from '../../../../lib/limits.ts';
import { createEndpointRegion } from '../../../../status/present/remote/fleet.ts';
import { formatTar } from '../../../../verify/support-report/tar.ts';
import type { Server } from '../../../harness/bootstrap/server.ts';
import { root as checkout } from '../../../harness/checkout.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { waitUntil } from '../../../harness/waiting.ts';

const executable = join(checkout, 'dist/cfha');

async function expectCall(args: readonly string[], code: number, says: RegExp): Promise<void> {
  const result = await localExec({ argv: [executable, ...args], env: { TZ: 'Europe/Berlin' }, timeoutMs: 120_000 });
  assert.match(result.stdout + result.stderr, says);
  assert.equal(result.code, code);
}

async function refuseOptions(): Promise<void> {
  await expectCall(['pause', '--for', '30min', '--why', 'a', '--why', 'b'], 2, /^cfha: --why is given more than once/);
  await expectCall(
    ['pause', '--for', '30min', '--why', 'a\u200cb'],
    2,
    /^cfha: --why has an invisible character \(U\+200C\)/,
  );
  await expectCall(['backup', 'restore', '--plan', '--to', '2026-10-25 02:30'], 2, /occurs twice.*\+02:00/);
  await expectCall(['backup', 'restore', '--plan', '--to', 'LATEST'], 2, /ambiguous.*name:LATEST/);
  await expectCall(['switchover', '--at', '2026-03-08 02:30 America/New_York'], 2, /clocks are set forward/);
}

async function readRenamedReports({ root }: Server): Promise<void> {
  const parts = ['2020-01-01', '2020-03-01'].map((day) => ({ text: `${day}\n`, json: { at: `${day}T12:00:00.000Z` } }));
  const saved = { code: 0, parts };
  const text = JSON.stringify({ at: '2020-04-01', status: saved, history: saved, diagnose: saved, verify: saved });
  const tar = formatTar([{ name: 'report/answers.json', text }], new Date(0));
  for (const [name, bytes] of Object.entries({ 'a.tar (1)': tar, 'A.TAR.GZ': tar, attachment: gzipSync(tar) })) {
    writeFileSync(join(root, name), bytes);
    await expectCall(['history', join(root, name)], 0, /^2020-01-01\n\n2020-03-01\n/);
  }
  const file = join(root, 'attachment');
  await expectCall(['history', file, '--since', '2020-02-01T13:00:00Z'], 0, /^2020-03-01\n/);
  truncateSync(file, limits.reportArchive.max + 1);
  await expectCall(['history', file], 2, /is larger than 256 MB/);
}

/** Returns what `cfha status --host` gets from an endpoint with this name and these warnings. */
async function queryEndpoint(node: string, warnings: readonly object[]): Promise<string> {
  const server = { role: 'primary', failure: null, writable: true, lag_bytes: null, warnings };
  const endpoint = createServer((_, response) =>
    response.end(JSON.stringify({ node, server, region: null, cluster_problem: null })),
  );
  await once(endpoint.listen(0, '127.0.0.1'), 'listening');
  const region = createEndpointRegion('dc1', [`127.0.0.1:${(endpoint.address() as AddressInfo).port}`]);
  const ask = async (): Promise<string | false> => {
    const answer = JSON.stringify(await region.query(false));
    return !answer.includes('no answer within') && answer;
  };
  return waitUntil('the endpoint answers in time', ask, 120).finally(() => endpoint.close());
}

async function readOddEndpoints(): Promise<void> {
  assert.match(await queryEndpoint('db1\nhealthy', []), /"stdout":.*db1 healthy/);
  assert.match(
    await queryEndpoint(
      'db1',
      Array.from({ length: 1001 }, () => ({})),
    ),
    /more than 1000 entries/,
  );
}

async function sendBurst(port: number): Promise<string> {
  const socket = connect(port, '127.0.0.1');
  socket.write('GET /metrics HTTP/1.1\r\n\r\n'.repeat(4000));
  return String(await once(socket, 'data').finally(() => socket.destroy()));
}

async function pipelineRequests({ root, port }: Server): Promise<void> {
  const options = [
    '--address=127.0.0.1',
    `--port=${port}`,
    `--socket=${root}`,
    '--user=nobody',
    '--allow=192.0.2.1',
    '--allow=192.0.2.2',
  ];
  const serve = spawn(executable, ['serve', ...options], { stdio: 'ignore' });
  const readPeakKilobytes = (): number =>
    Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${String(serve.pid)}/status`, 'utf8'))?.[1]);
  try {
    await waitUntil('cfha serve listens', () => canConnect({ host: '127.0.0.1', port }, 1000), 120);
    const before = readPeakKilobytes();
    for (const answer of await Promise.all(Array.from({ length: 31 }, () => sendBurst(port))))
      assert.match(answer, /^HTTP\/1\.1 429 [^]*32 unanswered requests/);
    const grown = readPeakKilobytes() - before;
    assert.ok(grown < 64 * 1024, `the memory grew by ${grown} kB`);
    assert.equal((await fetch(`http://127.0.0.1:${port}/metrics`)).status, 200);
  } finally {
    serve.kill();
  }
}

export const valueCommandCases: readonly Case<Server>[] = [
  {
    name: 'values: a repeated option, an invisible character and an ambiguous time are refused with the cause',
    level: 'release',
    play: refuseOptions,
  },
  {
    name: 'values: a report opens under any name, and --since selects its events',
    level: 'full',
    play: readRenamedReports,
  },
  {
    name: 'values: an endpoint adds no lines to the status, and no endless list',
    level: 'full',
    play: readOddEndpoints,
  },
  {
    name: 'values: cfha serve refuses bursts of pipelined requests in bounded memory',
    level: 'release',
    play: pipelineRequests,
  },
];
