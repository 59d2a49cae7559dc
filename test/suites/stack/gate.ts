// The gate of a pair, with the nft of each release.
import assert from 'node:assert/strict';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { openTable, readGateState } from '../../../sites/gate/gate.ts';
import { inEachRelease } from '../../harness/platforms/in-release.ts';

const spec = { first: { address: '192.0.2.11' }, second: { address: '192.0.2.12' }, postgres: { port: 5432 } };

export const gateCases = inEachRelease('nft: a pair creates, opens and closes its gate', 'release', async (release) => {
  const exec: Exec = ({ argv, input = '' }) => release.run(argv, { input });
  const site = { exec, spec, site: 'first' } as Parameters<typeof openTable>[0];
  for (const [untilMs, state] of [
    [Infinity, 'open'],
    [0, 'closed'],
    [600_000, 'open'],
  ] as const) {
    await openTable(
      site,
      () => untilMs,
      () => 0,
    );
    assert.equal(await readGateState(exec, 5432), state);
  }
});
