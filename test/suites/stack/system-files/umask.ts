// What cfha creates on a host whose root has a strict umask.
import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { connectHosts } from '../../../../lib/host/connections.ts';
import { makeDirectory } from '../../../../lib/host/files/disk.ts';
import { withUmask } from '../../../../lib/host/files/umask.ts';
import { aSpec } from '../../../unit/bootstrap/pretend-hosts.ts';
import type { Server } from '../../../harness/bootstrap/server.ts';
import type { Case } from '../../../harness/suite/case.ts';

export const umaskCase: Case<Server> = {
  name: 'system files: with the umask 077, postgres can pass new directories, and private ones stay private',
  level: 'release',
  play: async ({ root }) => {
    const spec = aSpec();
    const hosts = connectHosts(
      { ...spec, nodes: spec.nodes.map((node) => ({ ...node, address: '127.0.0.1' })) },
      root,
      'impatient',
    );
    // Nothing is awaited meanwhile, so the other cases keep their umask.
    const created = withUmask(0o077, () => {
      makeDirectory(join(root, 'program/private'), { uid: 0, gid: 0, mode: 0o700 });
      return hosts.run('db1', { argv: ['mkdir', join(root, 'script')] });
    });
    await created.finally(hosts.close);
    const modes = ['script', 'program', 'program/private'].map((name) => statSync(join(root, name)).mode & 0o777);
    assert.deepEqual(modes, [0o755, 0o755, 0o700]);
  },
};
