// `cfha cutover --rehearse`: tries the cutover on a throw-away copy, and compares the result with the old server.
import { monotonicMs } from '../../../lib/host/clock.ts';
import { callNode } from '../../../lib/host/hosts.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { quoted } from '../../../lib/host/processes/shell.ts';
import { isPreflightWarningCode, type Message } from '../../../region/messages.ts';
import { reportUnfinished } from '../../engine/output/run-result.ts';
import { listNodeNames } from '../../engine/requirements.ts';
import { serviceUser } from '../../server/data-directory.ts';
import { formatPrivateConnection } from '../../database/private-socket.ts';
import type { RunSteps } from '../../engine/goal-run.ts';
import type { Facts } from '../../look/facts.ts';
import type { Command } from '../../engine/goal.ts';
import {
  classifyFindings,
  reportFailedPreflight,
  type ClassifiedFindings,
} from '../../preflight/classified-findings.ts';
import { lockIdleNodes } from '../../engine/procedure-guard.ts';
import type { BootstrapRunContext, ExitCode } from '../../request.ts';
import { listDifferenceFindings, type Difference } from '../comparison/difference.ts';
import { askDifferences, buildComparison } from '../comparison/request.ts';
import { formatNames } from '../findings/move-notes.ts';
import { describeServer } from '../goals/copies.ts';
import { listDamageCall, settleCopyCall } from '../indexes/calls.ts';
import { listRehearsalCommands, listRehearsalRemovalCommands, seeRehearsal } from './commands.ts';

/** The clients' wait without a rebuild, rounded up: "A move" in docs/reference/performance.md. */
const usualDowntimeSeconds = 10;

type Rehearsal = Readonly<{ differences: readonly Difference[]; rebuilt: readonly string[]; repairSeconds: number }>;

async function runCommands({ sideEffects }: BootstrapRunContext, commands: readonly Command[]): Promise<void> {
  for (const command of commands) {
    const result = await sideEffects.act(command);
    if (result !== undefined) throw new OperationalError(`${command.summary}: ${result.failed}`);
  }
}

/** Returns undefined after an interruption. */
async function tryOnCopy(run: BootstrapRunContext): Promise<Rehearsal | undefined> {
  const { request, context, hosts } = run;
  for (const command of listRehearsalCommands(context)) {
    if (request.shouldStop()) return undefined;
    await runCommands(run, [command]);
  }
  const server = describeServer(seeRehearsal(context));
  const place = { on: context.layout.first.name, user: serviceUser, seconds: Infinity };
  request.printer.activity('testing the indexes whose order may have changed');
  const startMs = monotonicMs();
  const rebuilt = await callNode(hosts, place, settleCopyCall, { server, hasFollowers: false });
  const repairSeconds = (monotonicMs() - startMs) / 1000;
  if (request.shouldStop()) return undefined;
  request.printer.activity('comparing the copy with the old server');
  const copy = { connection: formatPrivateConnection(server), data: server.data, isFinished: true };
  const compared = await askDifferences(hosts, place.on, buildComparison(context, copy));
  request.printer.activity('testing all indexes with amcheck');
  const damage = await callNode(hosts, place, listDamageCall, server);
  return { differences: [...compared, ...damage], rebuilt, repairSeconds };
}

async function rehearseUnderLock(run: BootstrapRunContext): Promise<Rehearsal | Message | undefined> {
  const { request, context, hosts } = run;
  const lock = await lockIdleNodes(hosts, request, listNodeNames(context));
  if ('code' in lock) return lock;
  try {
    try {
      return await tryOnCopy(run);
    } finally {
      await runCommands(run, listRehearsalRemovalCommands(context));
    }
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    if (request.shouldStop()) return undefined;
    const command = 'the rehearsal';
    return {
      code: 'COMMAND_FAILED',
      host: context.layout.first.name,
      goal: 'move/rehearsed',
      command,
      because: error.message,
    };
  } finally {
    await lock.release();
  }
}

function printSteps({ request, context }: BootstrapRunContext): ExitCode {
  const goal = { id: 'move/rehearsed', title: 'a throw-away copy has been compared with the old server' };
  const commands = [...listRehearsalCommands(context), ...listRehearsalRemovalCommands(context)];
  request.printer.plan([{ goal, lacks: [], restarts: [], effects: [], commands }], undefined);
  return 0;
}

function printResult(
  { request, context }: BootstrapRunContext,
  findings: ClassifiedFindings,
  rehearsal: Rehearsal,
): ExitCode {
  const { printer, file } = request;
  const { rebuilt, repairSeconds } = rehearsal;
  const seconds = usualDowntimeSeconds + Math.round(repairSeconds);
  const { blocking } = findings;
  printer.notes(findings);
  if (blocking.length > 0) printer.messages(`${file.name}: the region would differ from the old server`, blocking);
  const verdict =
    blocking.length === 0
      ? `the rehearsal has found no difference${findings.accepted.length > 0 ? ' but the accepted ones' : ''}`
      : `the rehearsal has found ${blocking.length} ${blocking.length === 1 ? 'difference' : 'differences'}`;
  const rebuild = rebuilt.length === 0 ? '' : `, with the rebuild of ${formatNames(rebuilt)}`;
  const accepts = request.acceptedCodes.map((code) => ` --accept ${code}`).join('');
  const next = blocking.length === 0 ? `. To move the clients: cfha cutover ${quoted(file.name)}${accepts}` : '';
  printer.end(
    blocking.length === 0 ? 'done' : 'refused',
    `region ${context.spec.region}: ${verdict}. Expected downtime: ${seconds} s${rebuild}${next}`,
    { differences: blocking.length, downtime_seconds: seconds, rebuilt },
  );
  return blocking.length === 0 ? 0 : 2;
}

/** Begins with the preflight of a cutover, whose differences and other warnings do not keep the rehearsal from running. */
export async function rehearseCutover(
  run: BootstrapRunContext,
  steps: RunSteps<Facts>,
  surveyed: readonly Message[],
): Promise<ExitCode> {
  const { request, context } = run;
  request.printer.detail('running the preflight');
  const seen = await steps.sideEffects.collectFacts();
  const found = [...surveyed, ...('lost' in seen ? [seen.lost] : await steps.collectFindings(seen.facts))];
  const accepted = [...request.acceptedCodes, ...context.spec.accept];
  const first = classifyFindings(found, accepted);
  if (first.blocking.some(({ code }) => !isPreflightWarningCode(code))) return reportFailedPreflight(run, first);
  if (request.mode === 'plan') return printSteps(run);
  const result = await rehearseUnderLock(run);
  if (result === undefined)
    return reportUnfinished(request, context.spec, { ended: 'interrupted', before: 'the end of the rehearsal' });
  if ('code' in result) return reportUnfinished(request, context.spec, { ended: 'failed', report: result });
  const known = new Set(found.flatMap((one) => (one.code === 'SOURCE_DIFFERS' ? one.id : [])));
  const further = listDifferenceFindings(result.differences).filter(
    (one) => one.code !== 'SOURCE_DIFFERS' || !known.has(one.id),
  );
  return printResult(run, classifyFindings([...found, ...further], accepted), result);
}
