// A server as the only node of a major upgrade. The steps' commands run on this host, without Pacemaker.
import type { Hosts } from '../../../lib/host/hosts.ts';
import { localExec } from '../../../lib/host/processes/spawn.ts';
import type { Procedure } from '../../../operate/update/procedure.ts';
import type { ConnectedRegion } from '../../../operate/update/region.ts';
import { aSpec } from '../../unit/bootstrap/pretend-hosts.ts';
import { say } from '../suite/case.ts';
import type { Instance } from './instance.ts';

export function planLocalUpgrade(
  server: Instance,
  upgraded: Instance,
): { region: ConnectedRegion; procedure: Procedure } {
  const spec = aSpec();
  const hosts: Pick<Hosts, 'run'> = { run: (_, command) => localExec(command) };
  return {
    region: { spec: { ...spec, nodes: spec.nodes.slice(0, 1) }, hosts: hosts as Hosts, report: say },
    procedure: {
      kind: 'major upgrade',
      stamp: 'now',
      primary: 'db1',
      successor: 'db1',
      promotions: '',
      target: [],
      settings: [],
      finished: [],
      awaitsAccept: false,
      from: { data: server.data, bindir: server.rig.programs },
      to: { data: upgraded.data, bindir: upgraded.rig.programs },
    },
  };
}
