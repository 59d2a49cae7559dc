// The services, the voters and the links on which a takeover depends.
import { stateFile } from '../../../../sites/paths.ts';
import { dropPackets, perform, type Act } from '../../../harness/outages/fault.ts';
import { addressOf } from '../../../harness/testbed/layout.ts';
import type { Remedies } from '../case.ts';
import type { PairRemedyCase } from './pair-case.ts';

const stopWatch = 'systemctl stop cfha-global-watch';
const stopVoter = 'systemctl stop cfha-global-keeper';

/** Turns systemd's watchdog off first, which might be faster than the advice. */
function suspendService(unit: string): Pick<PairRemedyCase, 'provoke' | 'tidy'> {
  const dropIns = `/run/systemd/system/${unit}.service.d`;
  return {
    provoke: `mkdir -p ${dropIns}; printf '[Service]\\nWatchdogSec=0\\n' >${dropIns}/test.conf
      systemctl daemon-reload; systemctl restart ${unit}; sleep 3
      systemctl kill --kill-who=main --signal=STOP ${unit}`,
    tidy: `rm -r ${dropIns}; systemctl daemon-reload`,
  };
}

const onWitness =
  (script: string): Act =>
  (stage) =>
    perform(stage, 'db5', script);

const closedPort = dropPackets('port', `ip saddr != ${addressOf('db2')} tcp dport 5432`);
const closedSsh = dropPackets('ssh', `ip saddr ${addressOf('db2')} tcp dport 22`);
const slowLink = dropPackets('slow', 'tcp sport 5432 meta length gt 1000 limit rate over 300 kbytes/second');

export const services: Remedies<PairRemedyCase> = {
  cases: [
    {
      name: 'services: the watch of the standby has stopped before it has recorded the stream',
      breaks: ['watches_run', 'standby_eligible'],
      on: 'standby',
      provoke: `${stopWatch}; sed -i -E 's/"followed": ?[0-9]+/"followed":0/' ${stateFile}`,
    },
    {
      name: 'services: both watches have stopped',
      level: 'release',
      breaks: ['gate_open', 'watches_run'],
      on: 'all',
      provoke: stopWatch,
    },
    {
      name: 'services: a signal has stopped the watch of the standby',
      breaks: ['watches_check'],
      on: 'standby',
      ...suspendService('cfha-global-watch'),
    },
    {
      // The watch starts a guard that has ended.
      name: 'services: a signal has stopped the guard of the standby',
      breaks: ['gates_usable'],
      on: 'standby',
      ...suspendService('cfha-global-guard'),
    },
    {
      name: 'services: the voter of the standby has stopped',
      breaks: ['voters_suffice'],
      on: 'standby',
      provoke: stopVoter,
    },
    {
      name: 'services: the voter of a witness has stopped',
      breaks: ['all_voters_work'],
      provoke: onWitness(stopVoter),
    },
    {
      name: 'services: a witness cannot record a vote',
      breaks: ['all_voters_work'],
      provoke: onWitness('chmod u-w /var/lib/cfha'),
      names: /the voter on 10\.77\.0\.15 cannot record a vote/,
      byHand: { words: /repair its file system/, repair: onWitness('chmod u+w /var/lib/cfha') },
    },
    {
      name: 'links: another firewall closes the port of the primary',
      breaks: ['primary_reachable'],
      provoke: closedPort.cause,
      byHand: { words: /other firewalls of db1/, repair: closedPort.repair },
    },
    {
      name: 'links: the standby cannot log in to the primary by ssh',
      breaks: ['sites_report', 'primary_reports'],
      provoke: closedSsh.cause,
      byHand: { words: /power db1 on if it is off, or repair this/, repair: closedSsh.repair },
    },
    {
      name: 'links: the link is too slow for a load',
      breaks: ['loss_within_limit'],
      on: 'standby',
      provoke: async (stage, node) => {
        await perform(stage, node, slowLink.cause);
        await perform(
          stage,
          stage.otherThan(node),
          `sql "select pg_logical_emit_message(true, '', repeat('x', 50000000))"`,
        );
      },
      byHand: { words: /repair the link to db2/, repair: slowLink.repair },
    },
  ],
  marks: [
    {
      condition: 'lease_renewed',
      reason: 'it lasts only for the rest of a lease, less than one status takes; then gate_open has the same remedy',
    },
  ],
};
