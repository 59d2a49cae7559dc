// Faults that only a pair of sites can have. Its second site is always the server db2.
import type { Stage } from '../../region/stage.ts';
import { addressOf, vipAddress } from '../../testbed/layout.ts';
import { atEachBoot, dropPackets, perform, type Fault } from '../fault.ts';
import { stopProcess } from './resources.ts';

export const listSiteOf = ({ nodes }: Stage, node: string): readonly string[] =>
  nodes.filter((other) => (other === 'db2') === (node === 'db2'));

const silence = /network|cable|firewall|not (answer|reach)|no answer/i;

/** Sends the packets for these hosts to a card that does not exist, so that no flush of the firewall ends the cut. */
function cutOff(name: string, listHosts: (stage: Stage) => readonly string[]): Omit<Fault, 'places'> {
  const act = (step: 'cause' | 'repair') => (stage: Stage, node: string) => {
    const hosts = listHosts(stage).filter((host) => !listSiteOf(stage, node).includes(host));
    const each = `for address in ${[...hosts.map(addressOf), ...(node === 'db2' ? [vipAddress] : [])].join(' ')}`;
    const scripts = atEachBoot(name, {
      cause: `${each}; do ip neighbour replace $address dev eth0 lladdr 02:77:00:00:00:ff; done`,
      repair: 'ip neighbour flush dev eth0 nud permanent',
    });
    return perform(stage, node, scripts[step]);
  };
  return {
    name,
    cause: act('cause'),
    repair: act('repair'),
    named: silence,
    inPairs: 'first',
    survived: 'without help',
  };
}

/** Only a command of `To do:` may start it again. */
function stopUnit(name: string, unit: string): Omit<Fault, 'places'> {
  const [cause, repair] = [`systemctl stop ${unit}`, `systemctl start ${unit}`];
  return { name, cause, repair, lasts: `! systemctl is-active ${unit}`, inPairs: 'first' };
}

/** The limits are lowered for a moment, in place of gigabytes of WAL. */
const removeWal = `for name in wal_keep_size max_slot_wal_keep_size; do sql "alter system set $name = '16MB'"; done; reload
  for segment in 1 2 3 4; do sql 'insert into marks default values; select pg_switch_wal()'; done
  while ls "$data/pg_wal/archive_status" | grep -q ready; do sleep 1; done
  sql checkpoint; sql checkpoint
  for name in wal_keep_size max_slot_wal_keep_size; do sql "alter system reset $name"; done; reload`;

const watch = 'cfha-global-watch';

export const sites: readonly Fault[] = [
  {
    name: 'votes-dropped',
    places: ['site', 'standby'],
    ...dropPackets('votes', 'tcp sport 5480'),
    named: /(witness|voter).*(answer|reach)|reach.*(witness|voter)/i,
    survived: 'without help',
  },
  { ...cutOff('isolated', ({ testbed }) => testbed.nodes()), places: ['site'] },
  { ...cutOff('link-cut', ({ nodes }) => nodes), places: ['site'] },
  { ...stopUnit('watch-stopped', watch), places: ['site', 'standby'], survived: 'without help' },
  { ...stopUnit('guard-stopped', 'cfha-global-guard'), places: ['primary', 'standby'], survived: 'by commands' },
  { ...stopUnit('voter-stopped', 'cfha-global-keeper'), places: ['primary', 'standby'], survived: 'without help' },
  {
    ...stopProcess('watch-frozen', `systemctl show --value --property=MainPID ${watch}`),
    places: ['primary', 'standby'],
    survived: 'without help',
  },
  { name: 'watch-killed', places: ['all'], cause: `systemctl kill --signal=KILL ${watch}` },
  {
    name: 'firewall-flushed',
    places: ['primary', 'all'],
    cause: `systemd-run --quiet --collect sh -c 'for n in 1 2 3 4 5; do nft flush ruleset; sleep 4; done'`,
    survived: 'without help',
  },
  {
    name: 'wal-removed',
    places: ['standby'],
    cause: async (stage, node) => {
      await perform(stage, node, 'systemctl stop cfha-postgresql');
      await perform(stage, stage.otherThan(node), removeWal);
      await perform(stage, node, 'systemctl start cfha-postgresql');
    },
    inPairs: 'first',
  },
  {
    name: 'witness-off',
    places: ['witness', 'witnesses'],
    cause: ({ testbed }, node) => testbed.power('off', node),
    repair: ({ testbed }, node) => testbed.power('on', node, { wait: false }),
    lasts: ({ testbed }, node) => !testbed.isOn(node),
    inPairs: 'first',
  },
  {
    // The voter is root without capabilities, so the mode binds it.
    name: 'votes-unwritable',
    places: ['witness', 'witnesses'],
    cause: 'chmod u-w /var/lib/cfha',
    lasts: 'stat -c %A /var/lib/cfha | grep -q ^dr-',
    repair: 'chmod u+w /var/lib/cfha',
    named: /cannot (write|save|record|store)|EACCES/i,
    inPairs: 'first',
  },
];
