// Prints the damage that the tool finds in a backup and the later ones.   check-part.ts JOBS.json BACKUP_ID
import { openBackupStore } from '../../../../backup/store.ts';
import { becomeUser, findUser } from '../../../../lib/host/identity.ts';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import { readJobSettings } from '../../../../lib/jobs/settings.ts';

const [file = '', id] = process.argv.slice(2);
const job = {
  settings: readJobSettings(file),
  home: '/var/lib/postgresql',
  cluster: undefined,
  signal: new AbortController().signal,
  progress: console.error,
  print: console.error,
  publish: console.error,
  perform: () => Promise.reject(new Error('a check changes nothing')),
};
const user = await findUser('postgres', createSpawnExec());
if (user === undefined) throw new Error('the user postgres is missing');
becomeUser(user);
const { tool, backups } = await openBackupStore(job);
console.log(JSON.stringify(await tool.verify(backups.filter((backup) => backup.id >= (id ?? '')))));
