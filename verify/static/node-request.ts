// Derives from the CIB what a node needs to read its facts. A parameter that is not set has the agent's default. Pure.
import { listPowerQueries } from '../../lib/pacemaker/fencing/device.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { quoteConninfoValue } from '../../lib/postgres/client/conninfo.ts';
import type { ParameterName } from '../../meta/parameters.ts';
import type { CibFacts } from '../../status/facts/cib-facts.ts';
import { readBindir, readParameter } from '../../status/facts/cib-queries.ts';
import type { NodeRequest } from './readers/node.ts';

export function locateInstance(cib: CibFacts): Readonly<Record<'bindir' | 'user' | 'pgdata' | 'config', string>> {
  const pgdata = readParameter(cib.postgres, 'pgdata');
  const config = readParameter(cib.postgres, 'config').replace('$pgdata', () => pgdata);
  return { bindir: readBindir(cib), user: readParameter(cib.postgres, 'pgdba'), pgdata, config };
}

export function buildNodeRequest(cib: CibFacts, node: string): NodeRequest {
  const read = (name: ParameterName) => readParameter(cib.postgres, name);
  const { resource, fenceSetup } = cib.view;
  const nodes = cib.view.nodes.map(({ name }) => name);
  return {
    resource,
    nodes,
    agent: cib.postgres.agent,
    tmpdir: read('tmpdir'),
    powerQueries: listPowerQueries(fenceSetup.devices, fenceSetup.nodes),
    instance: {
      ...locateInstance(cib),
      startOptions: read('start_opt'),
      port: Number(read('pgport')) || 0,
      socket: cib.postgres.attributes['socketdir'],
      conninfo: `user=${quoteConninfoValue(read('repuser'))} port=${read('pgport')} ${read('primary_conninfo_opt')}`,
      peers: nodes.filter((name) => !isSameNode(name, node)),
    },
  };
}
