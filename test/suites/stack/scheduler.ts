// The status against Pacemaker's scheduler: on a recorded CIB with random changes, it promises no failover that would
// leave clients alone.
import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { parseCib } from '../../../lib/pacemaker/cib/sections.ts';
import { createSimulator } from '../../../status/collect/simulation.ts';
import { createForecaster } from '../../../status/collect/forecast.ts';
import { parseCibFacts } from '../../../status/facts/cib-facts.ts';
import { judgeRegion } from '../../../status/report/region-status.ts';
import { inEachRelease, type Release } from '../../harness/platforms/in-release.ts';
import { between, pick, seeded, type Random } from '../../harness/random.ts';
import { say, type Case } from '../../harness/suite/case.ts';
import { recordedCib } from './cluster-stack.ts';
import { playNodeLosses } from '../../../verify/diagnose/node-loss.ts';

const recorded = recordedCib.replace(
  '</resources>',
  '<primitive id="other" class="ocf" provider="heartbeat" type="Dummy"/>$&',
);

const choices: Readonly<Record<string, readonly string[]>> = {
  NODE: ['db1', 'db2'],
  SCORE: ['INFINITY', '-INFINITY', '5000', '-5000', '50', '-50'],
  RESOURCE: ['pgvip', 'postgresql-clone', 'other'],
  ROLE: ['Started', 'Master'],
  REACTION: ['block', 'stop', 'fence', 'standby', 'demote', 'ignore'],
  META: [
    'is-managed" value="false',
    'target-role" value="Stopped',
    'migration-threshold" value="3',
    'resource-stickiness" value="INFINITY',
  ],
  PROPERTY: [
    'symmetric-cluster" value="false',
    'stop-all-resources" value="true',
    'node-health-strategy" value="migrate-on-red',
    'placement-strategy" value="balanced',
  ],
};

const meta = '<meta_attributes id="ID"><nvpair id="ID-0" name="META"/></meta_attributes>';

const changes: readonly (readonly [from: string | RegExp, to: string])[] = [
  [/<rsc_colocation [^>]*>/, ''],
  [/<rsc_order [^>]*>/, ''],
  [/(<rsc_colocation [^>]*score=")[^"]*/, '$1SCORE'],
  [/on-fail="\w+"(?=[^>]*role="Master")/, 'on-fail="REACTION"'],
  ['</constraints>', '<rsc_location id="ID" rsc="RESOURCE" node="NODE" score="SCORE"/>$&'],
  ['</constraints>', '<rsc_location id="ID" rsc-pattern="^post" role="ROLE" node="NODE" score="SCORE"/>$&'],
  [
    '</constraints>',
    '<rsc_location id="ID" rsc="RESOURCE"><rule id="ID-0" score="SCORE"><expression id="ID-1" attribute="#uname" operation="ne" value="NODE"/></rule></rsc_location>$&',
  ],
  ['</constraints>', '<rsc_colocation id="ID" rsc="pgvip" with-rsc="other" score="SCORE"/>$&'],
  [
    '</constraints>',
    '<rsc_colocation id="ID" rsc="postgresql-clone" rsc-role="ROLE" with-rsc="other" score="SCORE"/>$&',
  ],
  [
    '</constraints>',
    '<rsc_order id="ID" first="other" then="pgvip"/><rsc_location id="ID-0" rsc="other" node="NODE" score="SCORE"/>$&',
  ],
  ['</constraints>', '<rsc_ticket id="ID" rsc="RESOURCE" ticket="missing" loss-policy="freeze"/>$&'],
  [/<primitive [^>]*IPaddr2[^>]*>/, `$&${meta}`],
  [/<clone [^>]*>/, `$&${meta}`],
  ['</cluster_property_set>', '<nvpair id="ID" name="PROPERTY"/>$&'],
  [/<nvpair [^>]*"HS:async"\/>/, '$&<nvpair id="ID" name="#health-disk" value="red"/>'],
];

function drawChange(random: Random, id: string): (typeof changes)[number] {
  const [from, to] = pick(random, changes);
  return [from, to.replaceAll('ID', id).replaceAll(/[A-Z]{4,}/g, (word) => pick(random, choices[word] ?? [word]))];
}

/** Runs crm_simulate in the release, and brings its result out. */
function execIn({ root, run }: Release): Exec {
  return async ({ argv, input }) => {
    const file = argv.find((word) => word.startsWith('--save-output='))?.split('=')[1] ?? '';
    mkdirSync(root + dirname(file));
    const result = await run(argv, { input: String(input) });
    if (result.code === 0) copyFileSync(root + file, file);
    return result;
  };
}

async function askStatus(release: Release, xml: string): Promise<readonly string[]> {
  const cib = parseCibFacts(xml, undefined);
  const forecast = await createForecaster()(parseCib(xml), cib, createSimulator(execIn(release)));
  assert(forecast !== undefined && 'outcomes' in forecast, JSON.stringify(forecast));
  return judgeRegion(cib.view, { cib, forecast, local: undefined, fencing: [], now: new Date() }).failover;
}

/**
 * Reads the text of crm_simulate, and shares no code with the status. The second transition follows the first at once.
 */
async function endsServed({ root, shell }: Release, xml: string, event: string): Promise<boolean> {
  writeFileSync(join(root, 'cib.xml'), xml);
  const output = await shell(`crm_simulate -Q -S -x /cib.xml ${event} -O /next.xml; crm_simulate -S -x /next.xml`);
  const end = output.split(/Revised cluster status/i).at(-1) ?? '';
  const primary = /(?:Masters|Promoted): \[ (db\d) \]/.exec(end)?.[1];
  return primary !== undefined && primary === /pgvip\s.*Started (db\d)/.exec(end)?.[1];
}

const events = ['--node-fail=db1', '--op-inject=postgresql_monitor_3000@db1=7'];

async function compare(release: Release, seed: number): Promise<void> {
  assert.match(String(await askStatus(release, recorded)), /^yes/);
  const random = seeded(seed);
  const counts = { yes: 0, no: 0 };
  for (let round = 0; round < 40; round++) {
    const drawn = Array.from({ length: between(random, 1, 3) }, (_, n) => drawChange(random, `drawn${n}`));
    const xml = drawn.reduce((text, [from, to]) => text.replace(from, to), recorded);
    const answer = String(await askStatus(release, xml)).startsWith('yes') ? 'yes' : 'no';
    counts[answer]++;
    for (const event of answer === 'yes' ? events : [])
      assert(
        await endsServed(release, xml, event),
        `seed ${seed}: yes, but not after ${event}, with\n${drawn.join('\n')}`,
      );
  }
  say(`the answers: ${JSON.stringify(counts)}`);
  assert(counts.yes > 0 && counts.no > 0, 'the changes test only one answer');
}

async function judgeKnownShapes(release: Release): Promise<void> {
  const loose = recorded.replace(/<rsc_colocation [^>]*>/, '');
  assert.equal(await endsServed(release, loose, events[1] ?? ''), false);
  assert.match(String(await askStatus(release, loose)), /^no: after a crash .* promote db2 without 10.77.0.100/);
  const rule =
    '<rule id="r" score="-INFINITY"><expression id="e" attribute="postgresql-status" operation="ne" value="PRI"/></rule>';
  const sound = [
    recorded.replace('</constraints>', `<rsc_location id="l" rsc="pgvip">${rule}</rsc_location>$&`),
    recorded.replace('name="master-postgresql" value="100"', 'name="master-postgresql" value="-INFINITY"'),
    recorded.replace('name="migration-threshold" value="1"', 'name="migration-threshold" value="3"'),
  ];
  for (const xml of sound) assert.match(String(await askStatus(release, xml)), /^yes/, `shape ${sound.indexOf(xml)}`);
}

async function predictLosses(release: Release): Promise<void> {
  const predict = async (xml: string) =>
    (await playNodeLosses(parseCib(xml), 'postgresql', createSimulator(execIn(release)))).map(({ says }) => says);
  assert.deepEqual(await predict(recorded), ['db1 is fenced; db2 is promoted', 'db2 is fenced; db1 stays the primary']);
  const ban = '<rsc_location id="l" rsc="postgresql-clone" role="Master" node="db2" score="-INFINITY"/>';
  const unsafe = recorded
    .replace(/(name="stonith-enabled" value=")true/, '$1false')
    .replace('</constraints>', `${ban}$&`);
  assert.deepEqual(await predict(unsafe), [
    'db1 is NOT fenced; NO node is promoted',
    'db2 is NOT fenced; db1 stays the primary',
  ]);
}

export const listSchedulerCases = (seed: number): readonly Case<unknown>[] => [
  ...inEachRelease('cfha diagnose tells what follows the loss of each node', 'full', predictLosses),
  ...inEachRelease(
    'the scheduler: no yes for a changed CIB that ends without a primary at the address',
    'release',
    (release) => compare(release, seed),
  ),
  ...inEachRelease(
    'the scheduler: a lost colocation is found; rules, elections and restarts in place pass',
    'release',
    judgeKnownShapes,
  ),
];
