import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { spawnSync } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { readAgentCall, readParameters } from '../../../agent/invocation.ts';
import { selectQueries } from '../../../agent/look/required-queries.ts';
import { notificationRules } from '../../../agent/rules/notify.ts';
import { prefetchVariableName, buildLauncherScript } from '../../../meta/launcher.ts';

const folder = mkdtempSync(join(tmpdir(), 'launcher-'));
const agent = join(folder, 'cfpgsql');

/** Executables of a few lines: one tells what it was given, the other answers for the cluster. */
beforeAll(() => {
  const place = (name: string, text: string) => {
    writeFileSync(join(folder, name), text);
    chmodSync(join(folder, name), 0o755);
  };
  place(
    'cfha',
    `#!/bin/bash\necho "$$ args $*"\nread -r fd pid <<<"$${prefetchVariableName}"\n[ -z "$fd" ] || cat <&"$fd"\n`,
  );
  place('cibadmin', '#!/bin/bash\necho "asked $* by $PPID with ${!OCF_RESKEY_@} of $HA_SBIN_DIR"\necho noise >&2\n');
  place('cfpgsql', buildLauncherScript(join(folder, 'cfha')));
});
afterAll(() => rmSync(folder, { recursive: true }));

function called(action: string, { interval = '4000', mode = 'async', variables = {} } = {}) {
  const env = {
    PATH: `${folder}:/usr/bin:/bin`,
    HA_SBIN_DIR: '/usr/sbin',
    OCF_RESKEY_CRM_meta_interval: interval,
    OCF_RESKEY_rep_mode: mode,
    OCF_RESKEY_monitor_password: 'secret',
    ...variables,
  };
  const { pid, stdout, stderr, status } = spawnSync(agent, [action], { env, encoding: 'utf8' });
  return { pid, stdout, stderr, status };
}

/** Regions and roles in which the node db1 gets a notification. Pacemaker ends each name with a blank. */
const situations = [
  { mode: 'async', nodes: 'db1 db2 db3', promoted: 'db1 ', demoting: ' ' },
  { mode: 'sync', nodes: 'db1 db2 db3', promoted: 'db10 ', demoting: 'db10 ' },
  { mode: 'sync', nodes: ' db1  db2 ', promoted: ' ', demoting: 'db2 db1 ' },
  { mode: 'sync', nodes: 'db1\tdb2  db3 db4', promoted: ' ', demoting: 'db1 ' },
  { mode: 'async', nodes: 'db1 db2', promoted: 'db2 ', demoting: 'db2 ' },
].flatMap((one) => ['rounds', 'published'].map((election) => ({ ...one, election })));

function describeNotification(
  name: string,
  { mode, nodes, promoted, demoting, election }: (typeof situations)[number],
  key: string,
) {
  const [type, operation] = name.split('-');
  return {
    OCF_RESKEY_rep_mode: mode,
    OCF_RESKEY_node_list: nodes,
    OCF_RESKEY_election: election,
    OCF_RESKEY_CRM_meta_on_node: 'db1',
    OCF_RESKEY_CRM_meta_notify_type: type,
    OCF_RESKEY_CRM_meta_notify_operation: operation,
    OCF_RESKEY_CRM_meta_notify_demote_uname: demoting,
    [`OCF_RESKEY_CRM_meta_notify_${key}_uname`]: promoted,
  };
}

describe('the launcher', () => {
  it.each(Object.keys(notificationRules))(
    'starts the executable for %s only if the agent queries something',
    (name) => {
      for (const variables of situations.flatMap((one) =>
        ['master', 'promoted'].map((key) => describeNotification(name, one, key)),
      )) {
        const call = { ...readAgentCall(variables, readParameters(variables).parameters, 0), node: 'db1' };
        const { pid, stdout, status } = called('notify', { variables });
        expect([variables, status, stdout.split('\n')[0]]).toEqual([
          variables,
          0,
          selectQueries('notify', call).cluster ? `${pid} args notify` : '',
        ]);
      }
    },
  );

  it('starts the executable for a notification without the name of the node', () => {
    const variables = { OCF_RESKEY_CRM_meta_notify_type: 'post', OCF_RESKEY_CRM_meta_notify_operation: 'start' };
    expect(called('notify', { variables }).stdout).toContain('args notify');
  });

  it('becomes the executable, and asks the cluster before the steady monitor, without the parameters', () => {
    const { pid, stdout, stderr } = called('monitor');
    expect(stdout).toBe(`${pid} args monitor\nasked --query by ${pid} with  of /usr/sbin\n`);
    expect(stderr).toBe('');
  });

  it.each([
    ['sync', { mode: 'sync' }],
    ['async', {}],
  ])('asks in mode %s', (_, given) => expect(called('monitor', given).stdout).toContain('asked'));

  it.each(['promote', 'demote', 'stop', 'notify'])('asks the cluster before %s, for which clients wait', (action) => {
    const { pid, stdout } = called(action, { interval: '0' });
    expect(stdout).toBe(`${pid} args ${action}\nasked --query by ${pid} with  of /usr/sbin\n`);
  });

  it.each([
    ['the stop of a database that is not replicated', 'stop', { mode: 'none' }],
    ['a probe', 'monitor', { interval: '0' }],
    ['another action', 'start', {}],
    ['no action', '', {}],
    ['a database that is not replicated', 'monitor', { mode: 'none' }],
    ['one whose other end is elsewhere', 'monitor', { mode: 'slave' }],
  ])('sends no query for %s', (_, action, given) => {
    const { pid, stdout } = called(action, given);
    expect(stdout).toBe(`${pid} args ${action}\n`);
  });
});
