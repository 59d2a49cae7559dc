// Two servers whose histories part: n1 died as a primary with WAL that n2, the primary now, has never got.
import { act, configure, join_, leave, monitor, ownConfiguration, vip, work, type Step } from '../scenario.ts';

/** The parameter that goes with it: the configuration lies beside the data. */
export const beside = { config: '@node/postgresql.conf' } as const;

/** Returns the steps that make n1 a primary and n2 its standby, both with these settings. */
export function paired(...settings: readonly string[]): readonly Step[] {
  const all = ['full_page_writes = on', ...settings];
  return [
    ...['n1', 'n2'].flatMap((node) => [...all.map((setting) => configure(node, setting)), ownConfiguration(node)]),
    act('start', 'n1'),
    act('promote', 'n1'),
    vip('n1'),
    act('start', 'n2'),
    monitor('n1'),
  ];
}

/** Returns the steps by which they part; `alone`: what n1 does when n2 gets it no more. */
export function apart(...alone: readonly Step[]): readonly Step[] {
  return [
    act('stop', 'n2'),
    work('n1'),
    ...alone,
    leave('n1'),
    vip(undefined),
    act('start', 'n2'),
    act('promote', 'n2'),
    vip('n2'),
    work('n2'),
    join_('n1'),
  ];
}

export const parted: readonly Step[] = [...paired(), ...apart()];
