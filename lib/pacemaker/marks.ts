// The temporary marks that commands set in a cluster, such as a ban. A command first records each mark in an attribute
// of its node, so that a watcher can undo the mark if the command dies. See docs/decisions/0075. Pure.
import { attributes } from '../../meta/attributes.ts';
import type { Argv } from '../host/processes/exec.ts';
import { getOwn } from '../own-property.ts';
import { writeAttributeArgv, type AttributeWrite } from './attributes.ts';
import type { Values } from './cib/element.ts';
import type { View } from './cib/region-view.ts';
import { switchoverAttribute } from './cib/site-role.ts';
import { deleteConstraintArgv } from './cib/temporary-ban.ts';

/** The first four are the ids of location constraints. */
const markKinds = [
  'cfha-switchover',
  'cfha-switchover-target',
  'cfha-rejoin',
  'cfha-start',
  'cfha-standby',
  'cfha-accept-loss',
  'cfha-site-switchover',
  'cfha-pooler-pause',
] as const;

export type MarkKind = (typeof markKinds)[number];

/** `nodes`: the nodes that get the mark, if it is a node attribute. */
export type Mark = { readonly kind: MarkKind; readonly nodes?: readonly string[] };

/**
 * `on`: the node that can tell whether the command lives. `owner`: a process of that node, as `PID:START_TICKS`, or the
 * id of a change that has a holder there.
 */
export type RecordedMark = Mark & { readonly on: string; readonly owner: string };

/** The attribute is permanent, because Pacemaker erases the others when it fences the node. */
const locateRecord = ({ kind, on }: Pick<RecordedMark, 'kind' | 'on'>): Omit<AttributeWrite, 'value'> => ({
  node: on,
  name: `${kind}-by`,
  lifetime: 'forever',
});

export const recordMarkArgv = (mark: RecordedMark): Argv =>
  writeAttributeArgv({ ...locateRecord(mark), value: [mark.owner, ...(mark.nodes ?? [])].join(' ') });

export const forgetMarkArgv = (mark: Pick<RecordedMark, 'kind' | 'on'>): Argv =>
  writeAttributeArgv({ ...locateRecord(mark), value: undefined });

/** `values`: the permanent attributes of one node. */
export const isMarkRecorded = (values: Values, kind: MarkKind): boolean =>
  getOwn(values, locateRecord({ kind, on: '' }).name) !== undefined;

export function listRecordedMarks(view: View): readonly RecordedMark[] {
  return view.nodes.flatMap(({ name: on, attributes: values }) =>
    markKinds.flatMap((kind) => {
      const [owner, ...nodes] = getOwn(values, locateRecord({ kind, on }).name)?.split(' ') ?? [];
      return owner === undefined ? [] : [{ kind, nodes, on, owner }];
    }),
  );
}

/** Each command succeeds if the mark is gone already. The poolers' pause is not in the CIB, and so has none. */
export function listUndoArgvs({ resource }: View, { kind, nodes = [] }: Mark): readonly Argv[] {
  const deleteOnNodes = (attribute: Pick<AttributeWrite, 'name' | 'lifetime'>): readonly Argv[] =>
    nodes.map((node) => writeAttributeArgv({ ...attribute, node, value: undefined }));
  switch (kind) {
    case 'cfha-standby':
      return deleteOnNodes({ name: 'standby', lifetime: 'forever' });
    case 'cfha-accept-loss':
      return deleteOnNodes({ name: attributes.acceptLoss.name(resource), lifetime: attributes.acceptLoss.lifetime });
    case 'cfha-site-switchover':
      return deleteOnNodes(switchoverAttribute);
    case 'cfha-pooler-pause':
      return [];
    default:
      return [deleteConstraintArgv(kind)];
  }
}
