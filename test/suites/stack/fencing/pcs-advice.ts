// The commands of pcs that cfha prints as advice. The commands are read from the sources, so new advice is tested too.
import assert from 'node:assert/strict';
import { selectDialect } from '../../../../lib/pacemaker/dialect.ts';
import { judgeInspection } from '../../../../status/judge/inspection-judgement.ts';
import { listFindings } from '../../../../status/judge/severity.ts';
import { describeRemedy } from '../../../../verify/report/static-text.ts';
import { inCib } from '../../../unit/verify/broken-cibs.ts';
import { facts, recorded } from '../../../unit/verify/pretend-nodes.ts';
import { root } from '../../../harness/checkout.ts';
import { cibPath } from '../../../harness/platforms/cib-file.ts';
import { inEachRelease, type Release } from '../../../harness/platforms/in-release.ts';
import { must } from '../../../harness/testbed/processes.ts';
import { loadRegion } from './pcs-commands.ts';

const topics = [
  'cluster',
  'constraint',
  'host',
  'node',
  'pcsd',
  'property',
  'qdevice',
  'quorum',
  'resource',
  'stonith',
];

/** Many commands need a cluster, so they are only looked up. The reference architecture quotes pcs 0.9. */
async function lookUpCommands(release: Release): Promise<void> {
  const sources = ['.', ':!test', ':!CHANGELOG.md', ':!docs/internals/reference-architecture.md'];
  for (const topic of topics) {
    const verbs = await must('git', ['-C', root, 'grep', '-ohP', `\\bpcs ${topic} \\K[a-z][a-z-]+`, '--', ...sources]);
    const help = await release.shell(`pcs ${topic} --help`);
    const unknown = verbs
      .trim()
      .split('\n')
      .filter((verb) => !new RegExp(`^ {4}\\[?${verb}\\b`, 'm').test(help));
    assert.deepEqual({ topic, unknown }, { topic, unknown: [] });
  }
}

/** Matches a command that works on a file, up to the prose after it. */
const commandPattern = /(?<=pcs )(?:resource|stonith|constraint|property) (?!cleanup)(?:"[^"]*"|[^,;("])+/g;

/** The advice that no broken CIB provokes, as far as it has another form. */
const otherAdvice = [
  'resource update pgvip nic=',
  'resource manage CLONE',
  'resource enable CLONE',
  'stonith create board fence_ipmilan ip=127.0.0.1',
  'stonith enable DEVICE',
  'stonith update DEVICE pcmk_reboot_timeout=SECONDS',
  'constraint location DEVICE prefers db1=0 db2=0',
  'node standby db1',
  'node unmaintenance db1',
  'resource clear CLONE db1',
  'resource config RESOURCE',
  'stonith update DEVICE ssl_insecure=',
];

const placeholders: readonly (readonly [string | RegExp, string])[] = [
  ['create pgvip', 'create other'],
  ['NAME=VALUE', 'pgport=5433'],
  ['NAME', 'monitor'],
  ['DEVICE', 'fencing'],
  ['RESOURCE', 'postgresql'],
  ['CLONE', 'postgresql-clone'],
  [/(?<=constraint delete) .*/g, ' ban'],
  ['SECONDS', '1'],
];

async function followAdvice(release: Release): Promise<void> {
  const cib = await loadRegion(release);
  const ban = '<rsc_location id="ban" rsc="pgvip" node="db2" score="-INFINITY"/>';
  const region = cib.read().replace(/(?<=<constraints>).*(?=<\/constraints>)/s, ban);
  const promoted = selectDialect(cib.survey.versions).role('Promoted');
  const remedies = Object.values(inCib)
    .flatMap(([from, to]) => listFindings(judgeInspection(facts({}, recorded.replace(from, to)))))
    .flatMap((finding) => describeRemedy(finding).match(commandPattern) ?? []);
  assert.notEqual(remedies.length, 0);
  const refused: string[] = [];
  for (const advice of new Set([...remedies, ...otherAdvice])) {
    const words = placeholders.reduce(
      (text, [from, to]) => text.replaceAll(from, to),
      advice.replace('Promoted', promoted),
    );
    cib.write(region);
    const { code, stderr } = await release.run(['sh', '-c', `pcs -f ${cibPath} ${words}`]);
    if (code !== 0) refused.push(`pcs ${words}: ${stderr}`);
  }
  assert.deepEqual(refused, []);
}

export const pcsAdviceCases = [
  ...inEachRelease('pcs has every command that the messages and the manual name', 'full', lookUpCommands),
  ...inEachRelease('pcs accepts the advice that changes the configuration', 'full', followAdvice),
];
