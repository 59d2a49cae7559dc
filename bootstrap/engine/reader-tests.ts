// Puts the tests of a goal's new files before its commands. So a file that one node refuses reaches no node, and stops
// no service.
import { buildGoalCall } from '../../lib/host/node-calls/call.ts';
import { testFilesCall } from '../../lib/host/system-files/reader-test.ts';
import type { Command } from './goal.ts';

/** Returns the commands, after one test for each node that gets files which a reader can test. */
export function withReaderTests(commands: readonly Command[]): readonly Command[] {
  const tests = [...Map.groupBy(commands, ({ on }) => on)].flatMap(([on, ofNode]): Command[] => {
    const inputs = ofNode.flatMap(({ readerInputs = [] }) => readerInputs).filter(({ reader }) => reader !== 'none');
    const readers = [...new Set(inputs.map(({ reader }) => reader))].join(' and ');
    return inputs.length === 0
      ? []
      : [{ on, summary: `test the new files with ${readers}`, ...buildGoalCall(testFilesCall, inputs) }];
  });
  return [...tests, ...commands];
}
