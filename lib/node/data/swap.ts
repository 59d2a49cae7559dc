// Puts a staged copy in place of the data, with tablespaces and linked WAL (volumes.ts). The functions run as the
// service user, while no server runs, and can be repeated after an interruption.
//
//   DATA.cfha-next               the staged copy: pg_wal is a directory, and pg_tblspc/OID leads to LOCATION/cfha-next.
//   DATA.cfha-former             the former data, with their tablespaces in LOCATION/cfha-former.
//   DATA.cfha-abandoned-STAMP    data that a way back has replaced; only an administrator removes them.
import { dirname } from 'node:path';
import {
  isLink,
  isPresent,
  leadsToDirectory,
  makePrivateDirectory,
  movePath,
  placeLink,
  readLinkTarget,
  readNames,
  removeFile,
  removeIfEmpty,
  removeTree,
  resolvePath,
} from '../../host/files/tree.ts';
import type { NodeTools } from '../../host/node-calls/call.ts';
import { OperationalError } from '../../host/processes/exec.ts';
import { listTablespaceLinks, makeLocation, requireReplaceable } from './places.ts';
import { attach, detach, discardDirectory, listSides, prepareSwap } from './volumes.ts';
import { measureWal, requireWalRoom } from './wal-volume.ts';

/** `from`: the data directory. `to`: the path that the new data get, often the same. */
export type Swap = Readonly<{ from: string; to: string; stamp: string }>;

type Say = NodeTools['say'];

/** A link to the node's WAL volume is no data. */
const isVacant = (directory: string): boolean =>
  !isPresent(directory) || readNames(directory).every((name) => name === 'pg_wal' && isLink(`${directory}/pg_wal`));

function abandon(directory: string, { stamp, suffix = '' }: { stamp: string; suffix?: string }, say: Say): void {
  const abandoned = `${directory}.cfha-abandoned-${stamp}`;
  if (isVacant(directory)) {
    removeFile(`${directory}/pg_wal`);
    removeIfEmpty(directory);
  } else {
    requireReplaceable(directory);
    movePath(directory, abandoned);
  }
  detach(abandoned, `cfha-abandoned-${stamp}${suffix}`, say);
}

function check(data: string, absent: readonly string[]): void {
  requireReplaceable(data);
  const taken = [...absent, ...listSides(data, 'cfha-former')].find(isPresent);
  if (taken !== undefined) throw new OperationalError(`${resolvePath(taken)} exists. Move it away`);
  for (const link of listTablespaceLinks(data).filter(leadsToDirectory)) makeLocation(readLinkTarget(link));
  if (isLink(`${data}/pg_wal`)) requireWalRoom(measureWal(`${data}/pg_wal`), data);
}

function detachBoth(data: string, say: Say): void {
  detach(`${data}.cfha-former`, 'cfha-former', say);
  detach(`${data}.cfha-next`, 'cfha-next', say);
}

export const swapSteps = {
  /** Throws if the data cannot be swapped. Changes nothing. */
  check: ({ from }) => check(from, [`${from}.cfha-former`, `${from}.cfha-next`]),

  /** Like `check`, for a caller that may have staged its copy already. */
  checkBesideNext: ({ from }) => check(from, [`${from}.cfha-former`]),

  /**
   * Keeps the data as DATA.cfha-former, and puts DATA.cfha-next in place. A node without that copy gets a directory
   * without data.
   */
  replace: ({ from, to }, say) => {
    const former = `${from}.cfha-former`;
    const next = `${from}.cfha-next`;
    if (isPresent(former) && !isPresent(next) && isPresent(to)) return;
    makePrivateDirectory(dirname(to));
    makePrivateDirectory(next);
    if (!isPresent(former)) {
      makePrivateDirectory(from);
      prepareSwap(from, next);
      movePath(from, former);
    }
    if (!isVacant(to)) throw new OperationalError(`${to} exists beside ${former}. Move one of them away`);
    detach(former, 'cfha-former', say);
    attach(next, say);
    movePath(next, to);
  },

  /** Puts DATA.cfha-former back, also after an interrupted `replace`. The new data are abandoned. */
  returnFormer: ({ from, to, stamp }, say) => {
    const former = `${from}.cfha-former`;
    if (!isPresent(former)) return;
    detachBoth(from, say);
    abandon(to, { stamp }, say);
    attach(former, say);
    movePath(former, from);
  },

  /**
   * Abandons the present and the former data, and leaves a directory without data. The link pg_wal still leads to the
   * node's WAL volume.
   */
  empty: ({ from, to, stamp }, say) => {
    const former = `${from}.cfha-former`;
    const empty = `${from}.cfha-empty`;
    makePrivateDirectory(empty);
    if (isPresent(former)) detachBoth(from, say);
    const link = [`${to}/pg_wal`, `${from}/pg_wal`, `${former}/pg_wal.cfha-volume`].find(isLink);
    if (link !== undefined) placeLink(`${empty}/pg_wal`, readLinkTarget(link));
    abandon(former, { stamp, suffix: '-former' }, say);
    abandon(to, { stamp }, say);
    if (from !== to) abandon(from, { stamp, suffix: '-before' }, say);
    movePath(empty, from);
  },

  /** Removes DATA.cfha-former with its tablespaces. */
  removeFormer: ({ from, to }) => discardDirectory(`${from}.cfha-former`, to),

  /**
   * Removes DATA.cfha-next with its tablespaces, also those that pg_upgrade has made, and those of a copy that has no
   * links yet.
   */
  removeNext: ({ from }) => {
    discardDirectory(`${from}.cfha-next`, from);
    for (const side of listSides(from, 'cfha-next')) removeTree(side);
  },
} as const satisfies Record<string, (swap: Swap, say: Say) => void>;
