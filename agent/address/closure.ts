// Keeps new connections to the primary's addresses from a standby. A file in /run records the closure, and ends with it
// at a reboot.
import { deleteFile, exists, makeDirectory, readText, replaceFile } from '../../lib/host/files/disk.ts';
import { findAddressFamily } from '../../lib/host/network/address.ts';
import { changeRuleArgv } from '../../lib/host/network/routing-rules.ts';
import type { Argv, Result } from '../../lib/host/processes/exec.ts';
import { formatErrorMessage } from '../../lib/host/system-error.ts';
import { describeProgramExit, type NamedStep, type StepOutcome } from '../act/outcome.ts';
import { timeLeftMs, type ActionContext } from '../context.ts';
import { jobRecordFolder } from '../records/rejoin-job.ts';

/** A routing rule needs no further package, but lets the clients on this node pass. */
type Closure = { readonly by: 'nftables' | 'routing'; readonly addresses: readonly string[]; readonly port: number };

const locateRecord = ({ call }: ActionContext): string => `${jobRecordFolder}/${call.resource}.closed`;

export const hasClosure = (context: ActionContext): boolean => exists(locateRecord(context));

const isIpv6 = (address: string): boolean => findAddressFamily(address) === 'ipv6';

function listCommands({ by, addresses, port }: Closure, verb: 'add' | 'del'): readonly Argv[] {
  if (by === 'routing')
    return addresses.map((one) =>
      changeRuleArgv(isIpv6(one) ? '-6' : '-4', verb, `pref 4 from ${one} ipproto 6 sport ${port} blackhole`),
    );
  const table = `inet cfha_standby_${port}`;
  const rules = [
    `add chain ${table} arriving { type filter hook input priority -10; }`,
    ...addresses.map(
      (one) =>
        `add rule ${table} arriving ${isIpv6(one) ? 'ip6' : 'ip'} daddr ${one} tcp dport ${port} tcp flags & (syn | ack) == syn reject with tcp reset`,
    ),
  ];
  return [['nft', [`add table ${table}`, ...(verb === 'add' ? rules : [`delete table ${table}`])].join('; ')]];
}

/**
 * Neither a missing program nor a missing rule leaves anything to remove. Under SELinux, a shell reports a missing
 * program.
 */
const isAbsent = ({ code, failure, stderr }: Result): boolean =>
  failure === 'not found' || code === 127 || stderr.includes('No such file');

/** Returns the result of a command that has failed; undefined if none has. */
async function change(closure: Closure, verb: 'add' | 'del', context: ActionContext): Promise<Result | undefined> {
  const timeoutMs = Math.max(500, Math.min(10_000, timeLeftMs(context) / 2));
  const results = await Promise.all(listCommands(closure, verb).map((argv) => context.exec({ argv, timeoutMs })));
  return results.find((result) => result.code !== 0 && (verb === 'add' || !isAbsent(result)));
}

/** The record comes first, so that a killed agent leaves no unknown closure. */
function apply(closure: Closure, context: ActionContext): Promise<Result | undefined> {
  makeDirectory(jobRecordFolder, { uid: 0, gid: 0, mode: 0o700 });
  replaceFile(locateRecord(context), JSON.stringify(closure), { uid: 0, gid: 0, mode: 0o600 });
  return change(closure, 'add', context);
}

async function close(addresses: readonly string[], context: ActionContext): Promise<Result | undefined> {
  const port = context.call.parameters.pgport;
  const failed = await apply({ by: 'nftables', addresses, port }, context);
  // An nft that was killed may have made its table.
  const isRefused = failed?.code !== undefined || failed?.failure === 'not found';
  return isRefused ? apply({ by: 'routing', addresses, port }, context) : failed;
}

async function open(context: ActionContext): Promise<Result | undefined> {
  const text = readText(locateRecord(context));
  if (text === undefined) return undefined;
  const failed = await change(JSON.parse(text) as Closure, 'del', context);
  if (failed === undefined) deleteFile(locateRecord(context));
  return failed;
}

/** A failure is only a warning. The record outlasts a failed opening, so the next monitor tries again. */
export async function executeClosureStep(
  step: NamedStep<'close addresses' | 'open addresses'>,
  context: ActionContext,
): Promise<StepOutcome> {
  const warn = (message: string): StepOutcome => ({ remark: { code: 'STEP_FAILED', step: step.do, message } });
  try {
    const failed =
      (await open(context)) ?? (step.do === 'close addresses' ? await close(step.addresses, context) : undefined);
    return failed === undefined ? {} : warn(describeProgramExit(failed));
  } catch (error) {
    return warn(formatErrorMessage(error));
  }
}
