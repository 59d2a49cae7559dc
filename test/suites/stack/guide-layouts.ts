// The adoption of the layouts in the guides to pgsql, on CIB files: by the real pcs, crm_diff and scheduler.
import assert from 'node:assert/strict';
import { findAdoptionDifferences } from '../../../bootstrap/cluster/cib/configuration-differences.ts';
import { formatCommandLine } from '../../../lib/host/processes/shell.ts';
import { parseCibConfiguration } from '../../../lib/pacemaker/cib/configuration.ts';
import { children } from '../../../lib/pacemaker/cib/element.ts';
import { setAgentInFileArgv } from '../../../lib/pacemaker/cib/migration.ts';
import { isResourceRunning } from '../../../lib/pacemaker/cib/operations.ts';
import { parseCib } from '../../../lib/pacemaker/cib/sections.ts';
import { ownAgent } from '../../../meta/agent-names.ts';
import { parseCibFacts } from '../../../status/facts/cib-facts.ts';
import { judgeInspection } from '../../../status/judge/inspection-judgement.ts';
import { hasFailed } from '../../../status/judge/severity.ts';
import { cibPath, createCibFile } from '../../harness/platforms/cib-file.ts';
import { inEachRelease, type Release } from '../../harness/platforms/in-release.ts';
import { deriveConfiguration, guideLayouts, wikiCib } from '../../unit/region/file/guide-layouts.ts';

/** Prints the file `from` after the patch that leads to `to`, as `pcs cluster cib-push` applies it. */
const formatPatch = (from: string, to: string): string =>
  `crm_diff -o ${from} -n ${to} --no-version >/run/patch || true; cp ${from} /run/patched
  export CIB_file=/run/patched; cibadmin --patch --xml-file /run/patch >&2; cibadmin --query`;

async function expectPrimary(release: Release, node: string, events: string): Promise<void> {
  const xml = await release.shell(`export CIB_file=${cibPath}
    for node in db1 db2; do crm_attribute -N $node -n master-pgsql --update=-INFINITY; done
    crm_attribute -N ${node} -n master-pgsql --update=1000
    crm_simulate -x ${cibPath} ${events} -S -O /run/next.xml >&2; mv /run/next.xml ${cibPath}; cat ${cibPath}`);
  const states = children(parseCib(xml).status, 'node_state');
  const holders = ['vip-master', 'vip-rep'].flatMap((id) => states.filter((one) => isResourceRunning(one, id)));
  assert.deepEqual(
    holders.map(({ attributes }) => attributes['uname']),
    [node, node],
  );
}

async function adoptLayout(release: Release, xml: string): Promise<void> {
  const cib = await createCibFile(release);
  cib.write(xml);
  await release.shell(
    `cp ${cibPath} /run/former.xml; ${formatCommandLine(setAgentInFileArgv(cibPath, 'pgsql', ownAgent))}`,
  );
  await cib.correct((found) => findAdoptionDifferences(deriveConfiguration(xml), found));
  const adopted = await release.shell(formatPatch('/run/former.xml', cibPath));
  const verdicts = judgeInspection({
    cib: parseCibFacts(adopted, undefined),
    hosts: [],
    statuses: [],
    now: new Date(),
  });
  assert.deepEqual(verdicts.filter(hasFailed), []);
  const released = await release.shell(formatPatch(cibPath, '/run/former.xml'));
  assert.deepEqual(parseCibConfiguration(released), parseCibConfiguration(xml));
  await expectPrimary(release, 'db1', '--quorum=true -u db1 -u db2');
  await expectPrimary(release, 'db2', '');
  await expectPrimary(release, 'db1', '--node-fail=db2');
}

export const guideLayoutCases = guideLayouts
  .filter(({ xml, added }) => added > 0 || xml === wikiCib || !xml.includes('master-max'))
  .flatMap(({ name, xml }) =>
    inEachRelease(`adopted and released, and both addresses follow: ${name}`, 'full', (release) =>
      adoptLayout(release, xml),
    ),
  );
