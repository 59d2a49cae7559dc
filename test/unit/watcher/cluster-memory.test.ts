import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterAll, describe, expect, it } from '@jest/globals';
import type { Argv } from '../../../lib/host/processes/exec.ts';
import { queryCibArgv, queryNodesArgv } from '../../../lib/pacemaker/cib/state.ts';
import { createClusterMemory } from '../../../watcher/cluster-memory.ts';

const folder = mkdtempSync(`${tmpdir()}/cluster-memory-`);
const file = `${folder}/pacemaker.log`;
afterAll(() => rmSync(folder, { recursive: true }));

function aCluster() {
  writeFileSync(file, '');
  const cluster = { cib: '', code: 0, calls: 0, nowMs: 0, lines: [] as string[], meanwhile: (): void => undefined };
  const remember = createClusterMemory(
    file,
    (line) => cluster.lines.push(line),
    () => cluster.nowMs,
  );
  const exec = remember(() => {
    const result = { code: cluster.code, stdout: cluster.cib, stderr: '' };
    cluster.calls += 1;
    cluster.meanwhile();
    return Promise.resolve(result);
  });
  const change = (cib: string) => appendFileSync(file, (cluster.cib = cib));
  return { cluster, change, ask: async (argv: Argv = queryCibArgv) => (await exec({ argv })).stdout };
}

describe('the memory of the cluster', () => {
  it('asks once for each change', async () => {
    const { cluster, change, ask } = aCluster();
    change('a');
    expect([await ask(), await ask()]).toEqual(['a', 'a']);
    change('b');
    expect([await ask(), await ask(), cluster.calls]).toEqual(['b', 'b', 2]);
  });

  it('sends each question to another node', async () => {
    const { cluster, change, ask } = aCluster();
    change('a');
    await ask(queryNodesArgv('db2'));
    await ask(queryNodesArgv('db2'));
    expect(cluster.calls).toBe(2);
  });

  it('notices a change during its query', async () => {
    const { cluster, change, ask } = aCluster();
    change('a');
    cluster.meanwhile = () => change('b');
    expect([await ask(), await ask(), cluster.lines]).toEqual(['a', 'b', []]);
  });

  it.each([
    ['a log that has never grown', () => undefined],
    ['a missing log', () => rmSync(file)],
  ])('asks each time with %s', async (_, prepare) => {
    const { cluster, ask } = aCluster();
    prepare();
    await ask();
    cluster.cib = 'b';
    expect(await ask()).toBe('b');
  });

  it('never again trusts a log that has missed a change', async () => {
    const { cluster, change, ask } = aCluster();
    change('a');
    await ask();
    Object.assign(cluster, { cib: 'b', nowMs: 60_000 });
    expect(await ask()).toBe('b');
    change('c');
    await ask();
    cluster.cib = 'd';
    expect([await ask(), cluster.lines.length]).toEqual(['d', 1]);
  });

  it.each<[string, Argv, number]>([
    ['a failed query', queryCibArgv, 102],
    ['a change', ['attrd_updater', '--name=a', '--update=--query'], 0],
  ])('repeats %s', async (_, argv, code) => {
    const { cluster, change, ask } = aCluster();
    change('a');
    cluster.code = code;
    await ask(argv);
    await ask(argv);
    expect(cluster.calls).toBe(2);
  });

  it.each([78, 105])('remembers that no node has an attribute: exit code %d', async (code) => {
    const { cluster, change, ask } = aCluster();
    change('a');
    cluster.code = code;
    for (let n = 0; n < 2; n++) await ask(['attrd_updater', '--name=a', '--query', '--all']);
    expect(cluster.calls).toBe(1);
  });
});
