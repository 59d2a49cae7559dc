// Applies the additions to the loaded table, and reads them back. What the live database understands differently is
// taken back.
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import type { Session } from '../../../lib/postgres/client/session.ts';
import { readAdditions, type Addition, type AdditionGroup } from '../catalog/additions.ts';
import type { OwnerSession } from './as-owner.ts';
import type { Dependencies } from '../catalog/dependencies.ts';
import type { Omission } from './paste.ts';
import { isGarbled, readBack, type Structure } from '../catalog/source.ts';

export type Completion = {
  readonly live: Session;
  readonly owner: OwnerSession;
  readonly shape: Structure;
  readonly dependencies: Dependencies;
  readonly tablespaces: readonly string[];
};

/** Returns what the table lacks afterwards, each with its reason. */
export async function applyAdditions(
  completion: Completion,
  group: AdditionGroup,
  all: readonly Addition[],
): Promise<readonly Omission[]> {
  const { owner, shape, dependencies } = completion;
  const wanted = all.filter(({ isOfPartition }) => !isOfPartition || shape.partitions.length > 0);
  const reasons = new Map(wanted.map((one) => [one, findObstacle(one, dependencies)]));
  const listApplied = (): readonly Addition[] => wanted.filter((one) => reasons.get(one) === '');
  const errors = await owner.run(listApplied());
  for (const [n, one] of listApplied().entries()) reasons.set(one, errors[n] ?? '');
  // Taking an object back also removes its comment and its settings, so the rest is read again.
  for (let isSettled = false; !isSettled;) {
    const differing = await findDiffering(completion, group, listApplied());
    for (const one of differing) reasons.set(one, 'as read back, it differed from the original');
    await owner.run(differing.toReversed().flatMap(({ undo }) => (undo === null ? [] : { sql: undo })));
    isSettled = differing.length === 0;
  }
  return [...reasons].flatMap(([{ what, sql, schemas }, reason]) =>
    reason === '' ? [] : { what: `${what}: ${reason}`, sql, schemas },
  );
}

/** Returns an empty text if the statement may run. */
function findObstacle({ sql, guards }: Addition, { findChanges }: Dependencies): string {
  return isGarbled(sql)
    ? 'the definition is no UTF-8'
    : findChanges(guards)
        .map(({ says }) => says)
        .join('; ');
}

async function findDiffering(
  { live, shape, tablespaces }: Completion,
  group: AdditionGroup,
  applied: readonly Addition[],
): Promise<readonly Addition[]> {
  const found = await readBack(live, shape, () => readAdditions(live, group, tablespaces));
  const meanings = new Set(found.map(({ meaning }) => meaning));
  const differing = applied.filter(({ meaning }) => !meanings.has(meaning));
  const required = differing.find(({ mayFail }) => !mayFail);
  if (required !== undefined)
    throw new OperationalError(`the copy lacks ${required.what}. Use pg_dump with cfha backup restore --temporary`);
  return differing;
}
