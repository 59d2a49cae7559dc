// What an administrator reads from outside: the server's log through a shipper, and the reason of a failed start
// through pcs.
import { untilPrimary } from '../../../harness/region/kinds/jobs.ts';
import { expectBootstrap, untilHealthy, type Stage } from '../../../harness/region/stage.ts';
import { pcs, shell, sql } from '../../../harness/region/words.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';

/** The key of the region file that both steps need. */
export const logKey = 'log: { rotate: logrotate, group: adm, syslog: local3 }';

const directory = '/var/log/cfha-postgresql';

const runAsMemberOf = (group: string) => ['setpriv', '--reuid=daemon', `--regid=${group}`, '--clear-groups'];

/** Makes the server log the text, and waits until the group reads it in the file, and root in the journal. */
async function expectShipped(stage: Stage, node: string, text: string): Promise<void> {
  await sql(stage, node, `do 'begin raise log ''${text}''; end'`);
  const readers = {
    'the file': [...runAsMemberOf('adm'), 'cat', `${directory}/postgresql.log`],
    'the journal': ['journalctl', '--identifier=postgres', '--facility=local3'],
  };
  for (const [place, argv] of Object.entries(readers))
    await waitUntil(
      `${place} on ${node} has "${text}"`,
      async () => (await stage.must(node, argv)).includes(text),
      120,
    );
}

export async function shipLog(stage: Stage): Promise<void> {
  for (const node of stage.nodes) {
    await expectShipped(stage, node, 'before the rotation');
    // The second rotation compresses the first file.
    await shell(stage, node, 'logrotate --force /etc/logrotate.d/cfha-postgresql');
    await expectShipped(stage, node, 'after the rotation');
    await shell(stage, node, 'logrotate --force /etc/logrotate.d/cfha-postgresql');
    await stage.must(node, [
      ...runAsMemberOf('adm'),
      'zgrep',
      '-q',
      'before the rotation',
      `${directory}/postgresql.log.2.gz`,
    ]);
    const { stderr } = await stage.on(node, [...runAsMemberOf('nogroup'), 'cat', `${directory}/postgresql.log`]);
    expect(stderr.includes('Permission denied'), `${node}: another group can read the log`);
  }
  await shell(stage, stage.nodes[1], `chgrp postgres ${directory}`);
  expect((await expectBootstrap(stage, 3, '--check')).includes('postgres/log-directory'), 'the drift is not named');
  await expectBootstrap(stage, 0);
  await expectBootstrap(stage, 0, '--check');
}

/** The reference's advice for a server that does not start. */
export async function debugStart(stage: Stage): Promise<void> {
  const node = stage.otherThan(await untilPrimary(stage));
  await pcs(stage, node, 'resource', 'disable', 'postgresql-clone', '--wait=300');
  const rules = `${stage.paths.data}/pg_hba.conf`;
  await shell(stage, node, `echo nonsense >>${rules}`);
  const failed = await stage.on(node, ['pcs', 'resource', 'debug-start', 'postgresql']);
  stage.say(failed.stdout + failed.stderr);
  expect(failed.code !== 0 && (failed.stdout + failed.stderr).includes('could not load'), 'the reason is not printed');
  await shell(stage, node, `sed -i '/^nonsense$/d' ${rules}`);
  stage.say(await pcs(stage, node, 'resource', 'debug-start', 'postgresql'));
  expect((await sql(stage, node, 'select pg_is_in_recovery()')) === 't\n', 'the server is not a standby');
  await pcs(stage, node, 'resource', 'debug-stop', 'postgresql');
  await pcs(stage, node, 'resource', 'enable', 'postgresql-clone');
  await untilHealthy(stage, 400);
}
