// The bundle of `cfha node-call`, by which cfha on another host, or another process of cfha, calls a function here.
import { answerNodeCall } from '../../lib/host/node-calls/node-end.ts';
import { nodeCalls } from './node-calls.ts';

export const main = (args: readonly string[]): Promise<number> => answerNodeCall(nodeCalls, args);

/** For the code cache (cli/bundles.ts). */
export const warmUp = (): Promise<unknown> => Promise.all([...nodeCalls.values()].map((load) => load()));
