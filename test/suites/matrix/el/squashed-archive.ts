// The archive's directory on an export with root_squash.
import type { Stage } from '../../../harness/region/stage.ts';
import { shell } from '../../../harness/region/words.ts';
import { expect } from '../../../harness/waiting.ts';
import { ownMountPointCall } from '../../../../bootstrap/storage/mount-point.ts';
import { buildCallCommand } from '../../../../lib/host/node-calls/call.ts';
import { withInstalledCfha } from '../../../harness/bootstrap/look.ts';

/** Without these capabilities root is any other user, as on an export with root_squash. */
export async function prepareSquashedArchive(stage: Stage): Promise<void> {
  const [node] = stage.nodes;
  const own = (at: string) => {
    const { argv, input } = buildCallCommand(ownMountPointCall, { at, mode: '0700', user: 'postgres' });
    const squash = ['setpriv', '--bounding-set=-chown,-fowner,-dac_override,-dac_read_search'];
    return stage.on(node, [...squash, ...withInstalledCfha(argv)], { input });
  };
  await shell(stage, node, 'install -d -o postgres -m 755 /srv/ready; install -d -o daemon /srv/foreign');
  const ready = await own('/srv/ready');
  expect(ready.code === 0 && (await shell(stage, node, 'stat -c %a /srv/ready')) === '700\n', ready.stderr);
  const { code, stderr } = await own('/srv/foreign');
  expect(code === 1 && stderr.includes('root_squash') && stderr.includes('uid'), stderr);
}
