// Commits wait for a standby outside the cluster, which then hangs. Commits must continue after the timeout of its
// connection.
import type { Ending } from '../../harness/endings/ending.ts';
import { shell } from '../../harness/migration/by-hand.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { vipAddress } from '../../harness/testbed/layout.ts';
import { waitUntil } from '../../harness/waiting.ts';
import { queryValue } from './apart.ts';

export const externalName = 'dr1';
const data = `/var/lib/postgresql/${externalName}`;
const bin = '/usr/lib/postgresql/15/bin';

/** Returns the script that starts another server on the standby's node. The cluster does not manage it. */
function createExternalStandby({ region: { passwords } }: Stage): string {
  const source = `host=${vipAddress} user=replicator password=${passwords.replicator.secret} application_name=${externalName}`;
  return `runuser -u postgres -- ${bin}/pg_basebackup -d '${source}' -D ${data} -X stream -c fast -R
    runuser -u postgres -- env -C / ${bin}/pg_ctl -D ${data} -w -l /tmp/${externalName}.log \
      -o "-p 5433 -c archive_mode=off -c hot_standby=on" start >/dev/null`;
}

/** Signals all processes of the external standby. */
function signal(name: 'STOP' | 'KILL'): string {
  return `pid=$(head -1 ${data}/postmaster.pid); kill -${name} $pid $(pgrep -P $pid)`;
}

const synchronousNames = 'show synchronous_standby_names';

export const external: Ending = {
  name: 'a standby outside the cluster hangs',
  level: 'full',
  seconds: 180,
  disrupt: async (stage, { primary, standby }) => {
    await shell(stage, standby, createExternalStandby(stage));
    const isNamed = async (): Promise<boolean> =>
      (await queryValue(stage, primary, synchronousNames)).includes(externalName);
    await waitUntil(`commits wait for ${externalName}`, isNamed, 90);
    await shell(stage, standby, signal('STOP'));
    await waitUntil(`commits do not wait for ${externalName}`, async () => !(await isNamed()), 90);
    stage.say(`then they wait for ${await queryValue(stage, primary, synchronousNames)}`);
    await shell(stage, standby, `${signal('KILL')}; rm -rf ${data}`);
  },
};
