// Upstream's own tests, unmodified, against our agent: ocft's cases of pgsql, ocf-tester, and every schema of metadata
// that Debian packages ship.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ourAgent, upstreamAgent } from '../../harness/agent/programs.ts';
import { playIn, type Case } from '../../harness/suite/case.ts';
import { aptOf } from '../../harness/testbed/disks/suite-apt.ts';
import { installPackages } from '../../harness/suite/debian-packages.ts';
import type { Level } from '../../harness/suite/entry.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { expect } from '../../harness/waiting.ts';

const here = import.meta.dirname;
const tools = join(here, '../../harness/agent/tools');

function run(file: string, words: readonly string[], input = ''): { status: number; output: string } {
  const { status, stdout, stderr } = spawnSync(file, words, { encoding: 'utf8', input, timeout: 300_000 });
  return { status: status ?? 1, output: `${stdout}${stderr}` };
}

/** ocft has eleven cases for pgsql: fewer means that it stopped on the way. */
function ocft(place: 'heartbeat' | 'custom'): void {
  const { output } = run(join(here, 'ocft.sh'), [ourAgent(), place]);
  const verdicts = [...output.matchAll(/^\w+: .* - (.*)$/gm)].map(([, verdict]) => verdict);
  expect(verdicts.length === 11 && verdicts.every((verdict) => verdict === 'OK.'), output);
}

function tester(mode: string, options: readonly string[]): void {
  const { status, output } = run(join(here, 'ocf-tester.sh'), [ourAgent(), mode, tools, ...options]);
  expect(status === 0, output);
}

/** Upstream's agent fails it in both modes: docs/reference/deviations.md says which of ours make the difference. */
function testerOfUpstream(mode: string): void {
  const { status, output } = run(join(here, 'ocf-tester.sh'), [upstreamAgent, mode, tools]);
  expect(status !== 0 && /^\* rc=/m.test(output), output);
}

type Schema = { readonly name: string; readonly from: string; readonly path: string };

/** From packages that would pull in half a cluster only a file is taken. */
function extracted(folder: string, [from, file]: readonly [string, string], apt: readonly string[] = []): string {
  const script = `cd ${folder} && apt-get -qq ${apt.join(' ')} download ${from} && dpkg-deb -x ${from}_*.deb ${from}`;
  spawnSync('bash', ['-c', script]);
  return join(folder, from, file);
}

function schemas(folder: string): Schema[] {
  const resourceAgents = '/usr/share/resource-agents';
  return [
    { name: 'metadata.rng', from: 'resource-agents', path: join(resourceAgents, 'metadata.rng') },
    ...['ocf-1.0.rng', 'ocf-1.1.rng'].map((name) => ({
      name,
      from: 'pcs',
      path: extracted(folder, ['pcs', `usr/share/pcs/data/${name}`]),
    })),
    {
      // Debian 12's package lacks it.
      name: 'ocf-ra-1.1.rng',
      from: 'pacemaker-common',
      path: extracted(folder, ['pacemaker-common', 'usr/share/pacemaker/api/ocf-ra-1.1.rng'], aptOf('trixie', folder)),
    },
  ];
}

function metadata(folder: string): void {
  const { status, output } = run(ourAgent(), ['meta-data']);
  const file = join(folder, 'metadata.xml');
  writeFileSync(file, output);
  expect(status === 0, output);
  const dtd = run('bash', ['-c', `cd /usr/share/resource-agents && xmllint --noout --valid - <${file}`]);
  expect(dtd.status === 0, dtd.output);
  for (const { name, from, path } of schemas(folder)) {
    const answer = run('xmllint', ['--noout', '--relaxng', path, file]);
    expect(answer.status === 0, `${name} of ${from}: ${answer.output}`);
  }
}

const define = (name: string, level: Level, check: (folder: string) => void): Case<string> => ({
  name,
  level,
  play: (folder) => Promise.resolve(check(folder)),
});

await runSuite({
  cases: [
    define('ocft passes in the place of ocf:heartbeat:pgsql', 'release', () => ocft('heartbeat')),
    define('ocft passes as ocf:custom:cfpgsql', 'release', () => ocft('custom')),
    define('ocf-tester passes with rep_mode=none', 'release', () => tester('none', [])),
    define('ocf-tester passes with rep_mode=async and demote_to=standby', 'release', () =>
      tester('async', ['demote_to=standby']),
    ),
    ...['none', 'async'].map((mode) =>
      define(`ocf-tester refuses upstream’s agent with rep_mode=${mode}`, 'full', () => testerOfUpstream(mode)),
    ),
    define('the metadata are valid against each schema that Debian ships', 'release', metadata),
  ],
  play: async (cases, options) => {
    installPackages({
      postgresql: '/usr/lib/postgresql',
      'resource-agents': upstreamAgent,
      'libxml2-utils': '/usr/bin/xmllint',
      iproute2: '/usr/sbin/ip',
    });
    const folder = mkdtempSync(join(tmpdir(), 'cfu-'));
    return playIn(folder, cases, options).finally(() => rmSync(folder, { recursive: true }));
  },
});
