// Answers a node call from the sources. A cfha that runs from source starts this file in place of its executable.
import { main } from '../cli/services/node-call.ts';
import { runToCompletion } from '../lib/host/processes/snapshot-start.ts';

runToCompletion(
  () => main(process.argv.slice(3)),
  (code) => process.exit(code),
);
