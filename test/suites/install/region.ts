// Uses an installed cfha on a testbed.
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { executablePath } from '../../../region/inventory/paths.ts';
import { begin, expectBootstrap, openStage, untilHealthy, withRegionFile } from '../../harness/region/stage.ts';
import { expectPassed, verify } from '../../harness/region/verify.ts';
import { say } from '../../harness/suite/case.ts';
import { withTestbed } from '../../harness/suite/on-testbed.ts';
import type { Options } from '../../harness/suite/options.ts';
import { expect } from '../../harness/waiting.ts';
import type { Host } from './hosts.ts';

/** The paths of an installed command and of the executable behind it. */
export type Installed = Readonly<{ command: string; executable: string }>;

export const nameTestbed = ({ name = 'install' }: Options): string => name;

/** Builds a region from bare servers with the host's cfha, and runs a drill. */
export function useOnRegion(host: Host, { command, executable }: Installed, options: Options): Promise<void> {
  const name = nameTestbed(options);
  return withTestbed({ name, keep: options.keep }, async () => {
    const bare = await openStage(name, say);
    await begin(bare, 'bare');
    const stage = withRegionFile({ ...bare, cfha: join(host.root, command) }, 'region.yaml', bare.region.text);
    await expectBootstrap(stage, 0);
    await untilHealthy(stage, 60);
    const sum = hash('sha256', readFileSync(join(host.root, executable)));
    for (const node of stage.nodes) {
      const copied = await stage.must(node, ['sha256sum', executablePath]);
      expect(copied.startsWith(sum), `${node} has another executable than ${executable}`);
    }
    const result = await verify(stage, '--yes', '--only', 'switchover', '--max-gap', '300s');
    expectPassed(result);
    const drills = result.drills.map((drill) => `${drill.name} ${drill.verdict}`);
    expect(drills.includes('switchover held'), `the drill was not played: ${drills.join(', ')}`);
  });
}
