// The commands that bootstrap gives to pcs, played on files.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { findWatchdogLevel } from '../../../../region/inventory/watchdog-level.ts';
import {
  findWatchdogDifferences,
  findWatchdogRemains,
} from '../../../../bootstrap/cluster/cib/watchdog-differences.ts';
import { deriveFencingKeys } from '../../../../bootstrap/init/running-fencing.ts';
import { formatCommandLine } from '../../../../lib/host/processes/shell.ts';
import { parseCibConfiguration } from '../../../../lib/pacemaker/cib/configuration.ts';
import { parseCorosyncConf } from '../../../../lib/pacemaker/corosync/conf.ts';
import { describeStorableValue } from '../../../../lib/pacemaker/dialect.ts';
import { listFenceObstacles } from '../../../../lib/pacemaker/fencing/levels.ts';
import * as pcs from '../../../../lib/pacemaker/pcs.ts';
import { root } from '../../../harness/checkout.ts';
import { cibPath, createCibFile, type CibFile } from '../../../harness/platforms/cib-file.ts';
import { inEachRelease, inRelease, type Release } from '../../../harness/platforms/in-release.ts';
import { spoiled } from '../../../harness/region/kinds/recorded.ts';
import { aFile, aSpec } from '../../../unit/bootstrap/pretend-hosts.ts';

/** Returns a file with the region that this release has built for the recordings. */
export async function loadRegion(release: Release): Promise<CibFile> {
  const cib = await createCibFile(release);
  const xml = readFileSync(`${root}/test/recordings/pcs/${cib.survey.versions['pcs'] ?? ''}/region.xml`, 'utf8');
  cib.write(xml.replace('<nodes/>', '<nodes><node id="1" uname="db1"/><node id="2" uname="db2"/></nodes>'));
  return cib;
}

async function buildAndRepair(release: Release): Promise<void> {
  const cib = await createCibFile(release);
  await cib.configure(aSpec());
  cib.write(spoiled(cib.read()));
  await cib.configure(aSpec());
}

async function changeDevice(release: Release): Promise<void> {
  const cib = await loadRegion(release);
  await release.shell(
    `pcs -f ${cibPath} stonith update fencing password_script= password=canary pcmk_host_map= pcmk_host_list=db1 plug='old vm' op monitor interval=1h`,
  );
  const configuration = parseCibConfiguration(cib.read());
  const device = { id: 'fencing', ...(configuration.resources['fencing'] ?? assert.fail('no device')) };
  const derived = deriveFencingKeys([device], {
    configuration,
    corosync: { ...parseCorosyncConf(''), nodes: aFile.nodes },
  });
  assert.partialDeepStrictEqual(derived, { hosts: { db1: 'old vm' } });
  const options = { ip: '127.0.0.2', username: `ops\\o'brien, "x" = <a&b>` };
  const hosts = { db1: `DB 1's "new" (prod)`, db2: '3,4' };
  await cib.configure(aSpec({ fencing: { ...aFile.fencing, options, hosts, power_on: 'watcher' } }));
  assert.doesNotMatch(cib.read(), /canary|old vm|"1h"/);
}

async function restoreDevice(release: Release): Promise<void> {
  const cib = await loadRegion(release);
  const describeObstacles = (): string =>
    listFenceObstacles(parseCibConfiguration(cib.read()).fenceSetup ?? assert.fail('no fencing'), 'db1')
      .map(({ says }) => says)
      .join();
  await release.shell(`pcs -f ${cibPath} constraint location fencing avoids db2`);
  assert.match(describeObstacles(), /banned from db2/);
  await release.shell(`pcs -f ${cibPath} stonith disable fencing`);
  assert.match(describeObstacles(), /disabled/);
  await cib.configure(aSpec());
  assert.equal(describeObstacles(), '');
}

// pcs accepts a watchdog's timeout only if a unit with this name is enabled.
const enableSbd = `printf '[Install]\\nWantedBy=corosync.service\\n' >/etc/systemd/system/sbd.service; systemctl enable sbd
echo SBD_WATCHDOG_TIMEOUT=10 >/etc/default/sbd`;

async function changeLevels(release: Release): Promise<void> {
  await release.shell(enableSbd);
  const cib = await loadRegion(release);
  const spec = aSpec({ fencing: { ...aFile.fencing, watchdog: {} } });
  const level = findWatchdogLevel(spec) ?? assert.fail('no watchdog');
  await cib.correct((found) => findWatchdogDifferences(spec, level, found));
  assert.match(cib.read(), /devices="watchdog"/);
  await cib.correct((found) => findWatchdogRemains(aSpec(), found));
}

/** The level is from before Pacemaker 3.0.2, and an administrator has since set options by their new names. */
async function changeRenamedOptions(release: Release): Promise<void> {
  await release.shell(enableSbd);
  const cib = await createCibFile(release);
  await cib.configure(aSpec());
  await release.shell(
    `pcs -f ${cibPath} property set --force stonith-watchdog-timeout=20 fence-reaction=panic fencing-reaction=panic stonith-enabled=false fencing-enabled=false`,
  );
  await cib.correct((found) => findWatchdogRemains(aSpec(), found));
  await cib.configure(aSpec());
  assert.doesNotMatch(cib.read(), /watchdog-timeout|-reaction|-enabled" value="false/);
}

async function changeCorosync(release: Release): Promise<void> {
  const nodes = [1, 2].map((n) => ({ name: `db${n}`, address: `127.0.0.${n}`, second_address: `127.0.1.${n}` }));
  const heuristics = { mode: 'sync', exec_cfha_primary: '/bin/sh -c "ip -o address show to fd77::100 | grep -q ."' };
  const commands = [
    pcs.clusterSetupArgv('dc1', nodes, { token: '1000', consensus: '600' }),
    pcs.totemUpdateArgv({ token: '5000', consensus: '' }),
    pcs.quorumDeviceAddArgv('127.0.0.3', 'ffsplit', { timeout: '5000' }),
    pcs.quorumDeviceUpdateArgv('127.0.0.4', 'lms', { timeout: '' }),
    pcs.quorumHeuristicsArgv(heuristics),
  ];
  for (const argv of commands) await release.shell(formatCommandLine([...argv, '--corosync_conf=/run/corosync.conf']));
  const text = await release.shell('cat /run/corosync.conf');
  assert.partialDeepStrictEqual(parseCorosyncConf(text), { token: 5000, heuristics, nodes: [{ second: '127.0.1.1' }] });
  assert.match(text, /host: 127.0.0.4/);
  assert.doesNotMatch(text, /consensus|\btimeout/);
}

async function storeValues(release: Release): Promise<void> {
  const version = (await release.shell('pacemakerd --version')).split(/\s/)[1] ?? '';
  const script = 'cibadmin --empty >$CIB_file; cibadmin --create --scope crm_config --xml-pipe; cibadmin --query';
  for (const value of ['"<&', `"é'>`, 'a日b', 'é"', 'é&', 'é<']) {
    const escaped = value.replaceAll(/["<&]/g, (character) => `&#${character.charCodeAt(0)};`);
    const input = `<cluster_property_set id="set"><nvpair id="a" name="a" value="${escaped}"/></cluster_property_set>`;
    const { code, stdout } = await release.run(['sh', '-c', script], { input, env: { CIB_file: cibPath } });
    const isKept = code === 0 && parseCibConfiguration(stdout).properties['a'] === value;
    assert.equal(describeStorableValue(value, version) === undefined, isKept, value);
  }
}

export const pcsCommandCases = [
  ...inEachRelease('the CIB keeps exactly the values that the preflight accepts', 'full', storeValues),
  ...inEachRelease('pcs builds and repairs a region', 'full', buildAndRepair),
  ...inEachRelease('pcs changes the address, password, machines and monitor of a fence device', 'full', changeDevice),
  ...inEachRelease('pcs bans and disables a fence device, which cfha notices and undoes', 'full', restoreDevice),
  ...inEachRelease('pcs adds and removes the fencing levels of a watchdog', 'full', changeLevels),
  {
    name: 'pcs changes and removes options under each of their names (sid)',
    level: 'full' as const,
    play: () => inRelease('sid', changeRenamedOptions),
  },
  ...inEachRelease('pcs writes and changes corosync.conf', 'full', changeCorosync),
];
