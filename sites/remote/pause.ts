// cfha pause and cfha resume for a pair: both look at every host of both sites, before they change any.
import { getCurrentChange } from '../../lib/changes/current.ts';
import { performChange, type ChangeOptions, type Proposal } from '../../lib/command/change.ts';
import type { Report } from '../../lib/command/plan.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import type { Terminal } from '../../lib/host/terminal.ts';
import type { Pause } from '../../lib/pacemaker/cib/pause.ts';
import { formatLocalTime } from '../../status/judge/cluster/pause-text.ts';
import { hasRegion } from '../config/site-hosts.ts';
import { sendPauseRequest, type PauseAnswer, type PauseRequest } from '../pause/messages.ts';
import { listPauseStates, listPauseSurprises, planPairPause, planPairResume } from '../pause/rules.ts';
import { listPairServers, type DescribedPair } from './described-pair.ts';
import { withSites } from './site-reports.ts';

/** `on`: the only site or host to change. */
type PauseOptions = ChangeOptions & Readonly<{ on?: string | undefined }>;
type SendToAll = (request: PauseRequest, hosts?: readonly PauseAnswer[]) => Promise<readonly PauseAnswer[]>;
type PauseChange = PauseOptions & Readonly<{ propose: (send: SendToAll) => Promise<Proposal> }>;

const notice = 'The command continues, so that no host is left out.';

function changePause(pair: DescribedPair, { propose, ...options }: PauseChange, terminal: Terminal): Promise<number> {
  const servers: readonly { host: string }[] = listPairServers(pair, options.on);
  return withSites(pair, (sites) => {
    const send: SendToAll = (request, hosts) => {
      const sendAll = () => Promise.all((hosts ?? servers).map(({ host }) => sendPauseRequest(sites, host, request)));
      return request.do === 'look' ? sendAll() : terminal.runUninterrupted(notice, sendAll);
    };
    if (!options.plan) void getCurrentChange()?.join(sites, sites.names);
    return performChange({ plan: () => propose(send) }, options, terminal);
  });
}

export function pausePair(
  pair: DescribedPair,
  { pause, ...options }: PauseOptions & { pause: Pause },
  terminal: Terminal,
): Promise<number> {
  const { until, by, why } = pause;
  const warnings = [
    ...(options.on === undefined ? [] : ['Only these hosts are paused: any other may still take over.']),
    ...(hasRegion(pair) ? ['Pacemaker still fails over within a region. To stop that, pause the region too.'] : []),
  ];
  const propose = async (send: SendToAll): Promise<Proposal> => {
    const before = await send({ do: 'look' });
    const plan = planPairPause(before, pause);
    const run = async (report: Report): Promise<number> => {
      // A length is sent, because the clocks of the hosts may differ.
      const ms = until - timeOfDayMs();
      if (ms <= 0) return reportEnd(report, ['the end time has already passed; nothing was changed']);
      const after = await send({ do: 'pause', ms, by, why });
      const problems = [...listUnconfirmed(after, true), ...listPauseSurprises(before, after)];
      return reportEnd(report, problems, `${options.on ?? 'the pair'} is paused until ${formatLocalTime(until)}`);
    };
    return 'plan' in plan ? { ...plan, warnings, run } : plan;
  };
  return changePause(pair, { ...options, propose }, terminal);
}

export function resumePair(pair: DescribedPair, options: PauseOptions, terminal: Terminal): Promise<number> {
  const propose = async (send: SendToAll): Promise<Proposal> => {
    const before = await send({ do: 'look' });
    const plan = planPairResume(before);
    if (!('plan' in plan)) return plan;
    const run = async (report: Report): Promise<number> => {
      const after = await send(
        { do: 'resume' },
        listPauseStates(before).filter(({ isPaused }) => isPaused),
      );
      const problems = [...listUnconfirmed(after, false), ...(plan.warnings ?? [])];
      return reportEnd(report, problems, `the pause of ${options.on ?? 'the pair'} has ended`);
    };
    return { ...plan, run, identity: plan.plan };
  };
  return changePause(pair, { ...options, propose }, terminal);
}

function listUnconfirmed(answers: readonly PauseAnswer[], isPaused: boolean): readonly string[] {
  return answers
    .filter((one) => 'problem' in one || one.isPaused !== isPaused)
    .map(
      (one) =>
        `${one.host} has not confirmed the change${'problem' in one ? ` (${one.problem})` : ''}: run the same command again`,
    );
}

function reportEnd(report: Report, problems: readonly string[], success = ''): number {
  const [code, says] = problems.length === 0 ? [0, [success]] : [1, problems];
  report('end', { code, says }, says.join('\n'));
  return code;
}
