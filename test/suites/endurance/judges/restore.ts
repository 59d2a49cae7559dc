// A restore of the newest backup equals the database.
import { shell } from '../../../harness/region/words.ts';
import { databases, type Region } from '../region.ts';

const [folder, port] = ['/var/lib/postgresql/restored', 5544];

/** The keys of \restrict are random. */
function formatDump({ stage }: Region, options: string): string {
  const dumps = databases.map((name) => `${stage.paths.programs}/pg_dump ${options} ${name}`);
  return `cd /; { ${[`${stage.paths.programs}/pg_dumpall ${options} --globals-only`, ...dumps].map((dump) => `runuser -u postgres -- ${dump}`).join('; ')}; }`;
}

/** Needs a region without writers. */
export async function judgeRestore(region: Region, primary: string): Promise<readonly string[]> {
  const { stage } = region;
  const socket = '--host=/var/run/postgresql';
  const pgCtl = `cd /; runuser -u postgres -- ${stage.paths.programs}/pg_ctl --pgdata=${folder} --timeout=600`;
  stage.say(await stage.must(primary, ['cfha', 'backup', 'restore', '--to=latest', `--into=${folder}`]));
  await shell(stage, primary, `${pgCtl} --log=${folder}/start.log start -o '-p ${port} -k /var/run/postgresql'`);
  await shell(stage, primary, `${formatDump(region, socket)} >/root/live.sql`);
  await shell(stage, primary, `${formatDump(region, `${socket} --port=${port}`)} >/root/restored.sql; ${pgCtl} stop`);
  const { code, stdout } = await stage.on(primary, [
    'diff',
    '-I',
    '^.\\(un\\)\\?restrict ',
    '/root/live.sql',
    '/root/restored.sql',
  ]);
  stage.say(await shell(stage, primary, 'wc --lines /root/live.sql /root/restored.sql'));
  return code === 0 ? [] : [`the restored data differ from the database:\n${stdout.slice(0, 2000)}`];
}
