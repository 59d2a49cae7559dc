// Describes the plain PostgreSQL that `cfha remove` will leave, and refuses a region for which there is none. Changes
// nothing.
import type { Removal } from '../../../../lib/node/procedure/removal-record.ts';
import { OperationalError } from '../../../../lib/host/processes/exec.ts';
import type { Primitive } from '../../../../lib/pacemaker/cib/sections.ts';
import { formatNodeSlotName } from '../../../../lib/pacemaker/node-name.ts';
import { findPackaging } from '../../../../lib/postgres/packagings.ts';
import { readAgentParameters } from '../../../../status/facts/agent-parameters.ts';
import { callOn, runAsPostgres, runOn } from '../../region.ts';
import { failIf, type ReachedRegion } from '../plan.ts';
import type { Server } from '../server.ts';
import { listPrimitives, runOnAll, type Survey } from '../survey.ts';
import { readSetting } from './settings.ts';
import { findServiceName } from './units.ts';
import { existCall } from '../../../../lib/node/facts/paths.ts';

const isAddress = ({ agent }: Primitive): boolean => agent === 'ocf:heartbeat:IPaddr2';

export async function describeRemoval(region: ReachedRegion, survey: Survey, server: Server): Promise<Removal> {
  await expectNoOtherUse(region, survey);
  const {
    config,
    pgport,
    pghost,
    start_opt: options,
    tmpdir,
    replication_slot_name: slot,
  } = readAgentParameters(survey.view);
  const version = Number(await runAsPostgres(region, server.primary, ['head', '-c', '3', `${server.data}/PG_VERSION`]));
  const removal: Removal = {
    ...server,
    format: 1,
    region: region.spec.region,
    version,
    config,
    port: pgport,
    agentFolder: tmpdir,
    instance: await chooseInstance(region, { ...server, version, config }),
    slots: slot === '' ? [] : region.present.map((node) => formatNodeSlotName(slot, node)),
    addresses: await Promise.all(
      listPrimitives(survey)
        .filter(isAddress)
        .map((one) => locateAddress(region, server, one)),
    ),
  };
  failIf(
    pghost !== '' ||
      !['', `-p ${pgport}`].includes(options) ||
      Number(await readSetting(region, removal, 'port')) !== pgport,
    `the agent’s parameter pghost, pgport or start_opt has a setting that PostgreSQL would lose. Move it into ${config}`,
  );
  const service = findServiceName(removal);
  const state = await runOn(region, server.primary, ['systemctl', 'show', '--value', '--property=LoadState', service]);
  failIf(state !== 'loaded', `${service} is ${state} on ${server.primary}, so it could not start PostgreSQL`);
  return removal;
}

async function expectNoOtherUse(region: ReachedRegion, survey: Survey): Promise<void> {
  const foreign = listPrimitives(survey).filter(
    (one) => one.id !== survey.view.resource && !isAddress(one) && !one.agent.startsWith('stonith:'),
  );
  failIf(
    foreign.length > 0,
    `the cluster also runs ${foreign.map(({ id }) => id).join(', ')}, which would end with it. First take that out of the cluster`,
  );
  const units = await runOnAll(region, ['find', '/etc/systemd/system', '-maxdepth', '1', '-name', 'cfha-global-*']);
  failIf(
    units.some(Boolean),
    'a node serves a pair of sites. First run cfha sites remove or cfha sites witness remove there',
  );
}

async function chooseInstance(
  region: ReachedRegion,
  { primary, data, bindir, version, config }: Server & Pick<Removal, 'version' | 'config'>,
): Promise<string | undefined> {
  const { programs, service } = findPackaging(bindir, version);
  failIf(programs !== bindir, `${bindir} is from no known package of PostgreSQL, so cfha knows no unit that starts it`);
  if (!service.includes('@')) {
    failIf(
      config !== `${data}/postgresql.conf`,
      `${service} would read ${data}/postgresql.conf, but the region uses ${config}`,
    );
    return undefined;
  }
  const folder = `/etc/postgresql/${version}`;
  // In the name of Debian's unit, a hyphen stands for a slash.
  const names = ['main', region.spec.region.replaceAll(/\W/g, '_')];
  const own = new RegExp(`^${folder}/(\\w+)/postgresql\\.conf$`).exec(config)?.[1];
  if (own !== undefined) return own;
  const taken = await callOn(
    region,
    primary,
    existCall,
    names.map((one) => `${folder}/${one}/postgresql.conf`),
  );
  const name = names.find((_, n) => taken[n] === false);
  failIf(name === undefined, `${folder} on ${primary} has other instances with the names ${names.join(' and ')}`);
  return name;
}

async function locateAddress(
  region: ReachedRegion,
  { primary }: Server,
  { attributes: { ip: address = '', cidr_netmask: prefix, nic } }: Primitive,
): Promise<Removal['addresses'][number]> {
  const routes = await runOn(region, primary, [
    'ip',
    address.includes(':') ? '-6' : '-4',
    '-o',
    'route',
    'show',
    'match',
    address,
  ]);
  const [, length, device] =
    [...routes.matchAll(/^\S+\/(\d+) dev (\S+)/gm)].toSorted((a, b) => Number(b[1]) - Number(a[1]))[0] ?? [];
  if (length === undefined || device === undefined)
    throw new OperationalError(`${primary} has no interface in the network of the virtual IP ${address}`);
  return { address, prefix: prefix ?? length, device: nic ?? device };
}
