// A region on nodes in the shape of EL.
import { withRegionFile, type Stage } from '../stage.ts';
import { shell } from '../words.ts';
import { reshapeNode, type Shape } from './el-shape.ts';

/** Gives the nodes the shape, without PostgreSQL. The result is saved for the next test. */
export async function beginShaped({ testbed, ...stage }: Stage, shape: Shape): Promise<void> {
  const save = `el${shape.release.major}-${shape.prefix}`;
  if (testbed.status().saves.includes(save)) return testbed.load(save);
  await testbed.load('bare');
  await Promise.all(stage.nodes.map((node) => reshapeNode({ testbed, ...stage }, node, shape)));
  await testbed.save(save);
}

/**
 * Returns the stage with the paths of the shape. The region file names the version and the firewall, and logs in as a
 * user with sudo.
 */
export function withShape(stage: Stage, { programs, data, version }: Shape): Stage {
  const text = stage.region.text
    .replace('user: root', 'user: anna')
    .replace('postgres:\n', `firewall: { program: firewalld }\n$&  version: ${version}\n`);
  return withRegionFile({ ...stage, paths: { programs, data, home: '/var/lib/pgsql' } }, 'el.yaml', text);
}

export const withPackageInstallation = (stage: Stage): Stage =>
  withRegionFile(stage, 'el-install.yaml', `${stage.region.text}packages: install\n`);

/** PGDG's packages make this link by alternatives(8). */
export async function linkClient(stage: Stage): Promise<void> {
  for (const node of stage.nodes)
    await shell(stage, node, `[ -e /usr/bin/psql ] || ln -s ${stage.paths.programs}/psql /usr/bin`);
}
