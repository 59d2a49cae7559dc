// Reads Pacemaker's history of fencing from `stonith_admin --history`.
import type { Argv, Result } from '../../host/processes/exec.ts';
import { getOwn } from '../../own-property.ts';
import { parseXmlDocument } from '../cib/xml-parser.ts';
import { descendants, type Values } from '../cib/element.ts';

/**
 * The command that prints the fencing history. Without `--verbose`, Pacemaker 2.1 prints only a few, possibly old,
 * entries. stonith_admin(8)
 */
export const fenceHistoryArgv: Argv = ['stonith_admin', '--history=*', '--verbose', '--output-as=xml'];

export type FenceEvent = {
  /** `reboot`, `off` or `on`. */
  readonly action: string;
  readonly target: string;
  readonly status: 'success' | 'failed' | 'pending';
  /** When the fencing ended, in ms since 1970; undefined while the fencing is under way. */
  readonly endedMs: number | undefined;
  /** The program that requested the fencing, such as `pacemaker-controld.812`, and its node. */
  readonly client: string;
  readonly origin: string;
  /** The node that has run the fence agent; undefined while the fencing is under way. */
  readonly delegate?: string | undefined;
  /** Pacemaker's own reason for a failure, such as a timeout; since 2.1.3. */
  readonly reason?: string | undefined;
};

/** The delegate of a fencing that no device has performed: `stonith_admin --confirm`. */
export const humanDelegate = 'a human';

export const isConfirmation = ({ delegate }: FenceEvent): boolean => delegate === humanDelegate;

/** Like `parsePowerHistory`, without the action `on`, which fences no node. */
export function parseFenceHistory(result: Pick<Result, 'code' | 'stdout'>): readonly FenceEvent[] {
  return parsePowerHistory(result).filter(({ action }) => action !== 'on');
}

/**
 * Returns all recorded actions of fence devices, the oldest first and pending actions last; empty if the output cannot
 * be read.
 */
export function parsePowerHistory({ code, stdout }: Pick<Result, 'code' | 'stdout'>): readonly FenceEvent[] {
  if (code !== 0) return [];
  const time = ({ endedMs }: FenceEvent) => endedMs ?? Infinity;
  return parseFenceEvents(stdout)
    .map(readFenceEvent)
    .toSorted((a, b) => (time(a) === time(b) ? 0 : time(a) - time(b)));
}

function parseFenceEvents(text: string): readonly Values[] {
  try {
    return descendants(parseXmlDocument(text), 'fence_event').map(({ attributes }) => attributes);
  } catch {
    return [];
  }
}

function readFenceEvent(values: Values): FenceEvent {
  const text = (name: string): string => getOwn(values, name) ?? '';
  const status = text('status');
  const ended = Date.parse(text('completed'));
  return {
    action: text('action'),
    target: text('target'),
    client: text('client'),
    origin: text('origin'),
    delegate: values['delegate'],
    reason: values['exit-reason'],
    status: status === 'success' || status === 'failed' ? status : 'pending',
    endedMs: Number.isNaN(ended) ? undefined : ended,
  };
}
