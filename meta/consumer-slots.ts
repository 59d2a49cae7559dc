// The replication slots of programs outside the cluster (consumers), as node attributes record them.
// docs/decisions/0018

export type ConsumerSlot = { readonly name: string; readonly isLogical: boolean };

/** The slot by which a site retains WAL for the other one. It has no consumer. */
export const retentionSlotName = 'cfha_global';

const physicalSuffix = ':physical';

/** Returns the value of the attribute `consumerSlots` or `lostSlots`; undefined without slots. */
export function formatConsumerSlots(slots: readonly ConsumerSlot[]): string | undefined {
  const words = slots.map(({ name, isLogical }) => (isLogical ? name : `${name}${physicalSuffix}`));
  return words.length === 0 ? undefined : [...new Set(words)].toSorted().join(' ');
}

/** The names go into SQL, so a word that is no slot's name is left out. */
export function parseConsumerSlots(value: string | undefined): readonly ConsumerSlot[] {
  return (value ?? '').split(' ').flatMap((word) => {
    const [, name, suffix] = /^([a-z0-9_]{1,63})(:physical)?$/.exec(word) ?? [];
    return name === undefined ? [] : [{ name, isLogical: suffix === undefined }];
  });
}

export function formatSlotNames(slots: readonly ConsumerSlot[]): string {
  return [...new Set(slots.map(({ name }) => name))].join(', ');
}
