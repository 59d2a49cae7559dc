// Queries of a CIB that several conditions share.
import { isSameAddress } from '../../lib/host/network/address.ts';
import { findClusterOption } from '../../lib/pacemaker/cib/values.ts';
import { isVirtualIp } from '../../lib/pacemaker/layout/region-vips.ts';
import { parameters, type ParameterName } from '../../meta/parameters.ts';
import type { CibFacts, Primitive, PrimitiveOperation } from './cib-facts.ts';

/** Returns the cluster property `fencing-NAME`, which was `stonith-NAME` before Pacemaker 3.0.2. */
export function readFencingProperty({ properties }: CibFacts, name: string): string | undefined {
  return findClusterOption(properties, `stonith-${name}`);
}

export function isFenceDevice({ agent }: Primitive): boolean {
  return agent.startsWith('stonith:');
}

export function listFenceDevices({ primitives }: CibFacts): readonly Primitive[] {
  return primitives.filter(isFenceDevice);
}

/** Returns the resource of the virtual IP. */
export function findVip({ primitives, view }: CibFacts): Primitive | undefined {
  const addresses = primitives.filter((one) => isVirtualIp(one) && one.id !== view.readersVip?.id);
  const named = addresses.find(({ id }) => id === view.vip?.id);
  return named ?? (addresses.length === 1 ? addresses[0] : undefined);
}

/** Returns the resource of master_ip, the address to which standbys connect. */
export function findMasterIp({ primitives, view }: CibFacts): Primitive | undefined {
  const masterIp = view.parameters['master_ip'] ?? '';
  return primitives.filter(isVirtualIp).find(({ attributes }) => isSameAddress(attributes['ip'] ?? '', masterIp));
}

/** Returns a parameter of a PostgreSQL resource, or the agent's default if the resource does not set it. */
export function readParameter({ attributes }: Primitive, name: ParameterName): string {
  const value = attributes[name] ?? '';
  return value === '' ? parameters[name].default : value;
}

/** Returns the timeout of an operation: its own, that of the operation defaults, or Pacemaker's default. */
export function readOperationTimeout(
  { operationDefaults }: CibFacts,
  operation: PrimitiveOperation | undefined,
): string {
  return operation?.['timeout'] ?? operationDefaults['timeout'] ?? '20s';
}

/** Returns the directory of PostgreSQL's programs, from the parameter `pgctl`. */
export function readBindir({ postgres }: CibFacts): string {
  return readParameter(postgres, 'pgctl').replace(/\/pg_ctl$/, '');
}
