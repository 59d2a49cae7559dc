// Builds the commands whose calls answer with remarks.
import { buildGoalCall, parseCallAnswer, type NodeCall } from '../../../lib/host/node-calls/call.ts';
import type { Command } from '../../engine/goal.ts';
import type { Remark } from '../copy/remarks.ts';
import { listRemarkNotes } from '../findings/move-notes.ts';

/** Returns the part of a command that makes a call of a move, and turns its remarks into notes. */
export function buildMoveCall<Request>(
  call: NodeCall<Request, readonly Remark[]>,
  request: NoInfer<Request>,
  user?: string,
): Pick<Command, 'run' | 'input' | 'readNotes'> {
  return {
    ...buildGoalCall(call, request, user),
    readNotes: (result) => listRemarkNotes(parseCallAnswer(call, result)),
  };
}
