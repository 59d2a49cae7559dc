// The rules of the agent in one table: a row for each state of the server, and a column for each action.
// docs/reference/behaviour.md shows the table. A rule gets only the current snapshot, and nothing from earlier
// snapshots. One action can use several rows (demote: primary, then stopped), so each rule must be correct regardless
// of the earlier steps. Facts that must outlive an action are in Pacemaker's node attributes.
import { exit, waitOrFail, type Decision, type Rule } from './decision.ts';
import { freeConnectionsForPromotion } from './rules/election/full-standby.ts';
import { describeServerFailure, type ServerState } from './snapshot.ts';
import { failWithoutSession, monitorWithoutSession } from './rules/lockout.ts';
import { awaitStart } from './rules/settings/recovery-archive.ts';
import { monitorUnlessRejoining, startUnlessRejoining, stopAfterRejoinJob } from './rules/rejoin/rejoin-job.ts';
import { monitorPrimary, monitorSingleServer, monitorStandby, monitorStoppedServer } from './rules/monitor.ts';
import { finishPromotion, promoteStandby, resumePromotion } from './rules/promote.ts';
import { finishSingleStart, finishStandbyStart, startSingleServer, startStandby } from './rules/start.ts';
import { finishDemotion, demoteServer, demoteStandby, finishStop, finishSingleStop, stopServer } from './rules/stop.ts';

/** The actions whose rule depends on the state of the server. */
export type TableAction = 'monitor' | 'start' | 'stop' | 'promote' | 'demote';
type RuleTable = Record<ServerState, Record<TableAction, Decision | Rule>>;

const awaitServer = waitOrFail((s) => ({
  code: 'SERVER_SILENT',
  state: s.postmaster?.status ?? 'not ready',
  message: describeServerFailure(s),
}));
const awaitHungServer: Rule = waitOrFail((s) => ({
  code: 'SERVER_SILENT',
  state: 'hung',
  message: describeServerFailure(s),
}));
const failUnreadableServer: Rule = (s) =>
  exit('generic', { code: 'SERVER_SILENT', state: 'refuses the query', message: describeServerFailure(s) });
const refuseStartOfPrimary = exit('generic', { code: 'RUNS_AS_PRIMARY' });
const succeed = exit('success');
const rejectAction = exit('unimplemented');

/** The rules for rep_mode async and sync. */
// prettier-ignore
export const replicatedTable = {
  stopped:    { monitor: monitorUnlessRejoining(monitorStoppedServer), start: startUnlessRejoining(startStandby),         stop: stopAfterRejoinJob(finishStop), promote: resumePromotion,      demote: finishDemotion },
  starting:   { monitor: monitorUnlessRejoining(awaitServer),          start: startUnlessRejoining(awaitStart),           stop: stopAfterRejoinJob(stopServer), promote: awaitServer,          demote: demoteServer },
  stopping:   { monitor: monitorUnlessRejoining(awaitServer),          start: startUnlessRejoining(awaitServer),          stop: stopAfterRejoinJob(stopServer), promote: awaitServer,          demote: demoteServer },
  standby:    { monitor: monitorStandby,                               start: finishStandbyStart,                         stop: stopAfterRejoinJob(stopServer), promote: promoteStandby,       demote: demoteStandby },
  primary:    { monitor: monitorPrimary,                               start: refuseStartOfPrimary,                       stop: stopAfterRejoinJob(stopServer), promote: finishPromotion,      demote: demoteServer },
  full:       { monitor: monitorWithoutSession,                        start: awaitServer,                                stop: stopAfterRejoinJob(stopServer), promote: freeConnectionsForPromotion, demote: demoteServer },
  locked:     { monitor: monitorUnlessRejoining(monitorWithoutSession), start: startUnlessRejoining(failWithoutSession),  stop: stopAfterRejoinJob(stopServer), promote: failWithoutSession,   demote: demoteServer },
  hung:       { monitor: monitorUnlessRejoining(awaitHungServer),      start: startUnlessRejoining(awaitHungServer),      stop: stopAfterRejoinJob(stopServer), promote: awaitHungServer,      demote: demoteServer },
  unreadable: { monitor: monitorUnlessRejoining(failUnreadableServer), start: startUnlessRejoining(failUnreadableServer), stop: stopAfterRejoinJob(stopServer), promote: failUnreadableServer, demote: demoteServer },
} satisfies RuleTable;

/** The rules for rep_mode none and slave. */
// prettier-ignore
export const singleServerTable = {
  stopped:    { monitor: monitorStoppedServer, start: startSingleServer,    stop: finishSingleStop, promote: rejectAction, demote: rejectAction },
  starting:   { monitor: awaitServer,          start: awaitStart,           stop: stopServer,       promote: rejectAction, demote: rejectAction },
  stopping:   { monitor: awaitServer,          start: awaitServer,          stop: stopServer,       promote: rejectAction, demote: rejectAction },
  standby:    { monitor: monitorSingleServer,  start: finishSingleStart,    stop: stopServer,       promote: rejectAction, demote: rejectAction },
  primary:    { monitor: monitorSingleServer,  start: finishSingleStart,    stop: stopServer,       promote: rejectAction, demote: rejectAction },
  full:       { monitor: monitorWithoutSession, start: succeed,              stop: stopServer,       promote: rejectAction, demote: rejectAction },
  locked:     { monitor: monitorWithoutSession, start: failWithoutSession,  stop: stopServer,       promote: rejectAction, demote: rejectAction },
  hung:       { monitor: awaitHungServer,      start: awaitHungServer,      stop: stopServer,       promote: rejectAction, demote: rejectAction },
  unreadable: { monitor: failUnreadableServer, start: failUnreadableServer, stop: stopServer,       promote: rejectAction, demote: rejectAction },
} satisfies RuleTable;
