// The cases of a hostile server and of a hostile role alone:  scripts/with-node test/suites/hostile/server/run.ts [TEXT]
import { cases } from './cases.ts';

const chosen = cases.filter(({ name }) => name.includes(process.argv[2] ?? ''));
// What a case has made is removed when the process exits: a signal makes it exit.
for (const [signal, number] of [['SIGINT', 2], ['SIGTERM', 15], ['SIGHUP', 1]] as const) process.once(signal, () => process.exit(128 + number)); // prettier-ignore

let failed = 0;
for (const { name, run } of chosen) {
  const began = performance.now();
  const problem = await run().then(
    () => undefined,
    (error: unknown) => (error instanceof Error ? (error.stack ?? error.message) : String(error)),
  );
  failed += problem === undefined ? 0 : 1;
  console.log(
    `${problem === undefined ? 'ok    ' : 'FAILED'} ${name} (${((performance.now() - began) / 1000).toFixed(1)} s)`,
  );
  if (problem !== undefined) console.log(problem.replaceAll(/^/gm, '    '));
}
console.log(`Tests: ${chosen.length - failed} passed, ${failed} failed`);
process.exitCode = failed > 0 || chosen.length === 0 ? 1 : 0;
