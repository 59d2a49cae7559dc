// A pair of sites as the subject of the cases.
import { configFile } from '../../../../sites/config/site-name.ts';
import type { Fault } from '../../../harness/outages/fault.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { say, type Case } from '../../../harness/suite/case.ts';
import { addressOf } from '../../../harness/testbed/layout.ts';
import { expect } from '../../../harness/waiting.ts';
import { pairFaults } from '../../../harness/outages/pairs/draw.ts';
import { near, type PairKind } from '../../../harness/outages/pairs/kinds.ts';
import { describePair } from '../../../harness/outages/pairs/pair.ts';
import type { RemedyCase } from '../case.ts';
import { playRemedy } from '../player.ts';

/** By default a case gets two servers with three witnesses and `failover.rejoin`. db1 is the primary. */
export type PairRemedyCase = RemedyCase &
  Readonly<{
    kind?: PairKind;
    /** Changes the healthy pair. The pair is loaded again after such a case, and after one with its own `kind`. */
    prepare?: (stage: Stage) => Promise<unknown>;
  }>;

/** `isClean`: the next case may begin where the last one has ended. */
export type Lane = { readonly stage: Stage; isClean: boolean };

export function buildPairCase(one: PairRemedyCase): Case<Lane> {
  return {
    name: one.name,
    level: one.level ?? 'full',
    play: async (lane) => {
      const { stage, isClean } = lane;
      say(`-- ${one.name}`);
      lane.isClean = false;
      await describePair(stage, one.kind ?? near).prepare(isClean);
      await one.prepare?.(stage);
      const clientHosts = stage.nodes.map(addressOf).join();
      // With the file, one site asks both.
      const statusCall = ['cfha', 'status', configFile];
      await playRemedy({ stage, primary: 'db1', standby: 'db2', readers: ['db2'], statusCall, clientHosts }, one);
      lane.isClean = one.kind === undefined && one.prepare === undefined;
    },
  };
}

/** Returns a fault of the campaign of outages. */
export function findFault(name: string): Fault {
  const fault = pairFaults.find((one) => one.name === name);
  expect(fault !== undefined, `there is no fault ${name}`);
  return fault;
}
