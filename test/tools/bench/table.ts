// scripts/bench table: cfha backup restore-table beside pg_dump | psql. Only cfha's figures include the recovery of a
// backup.
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { measurePeakMegabytes } from '../../harness/backup/memory.ts';
import { take, type World } from '../../harness/backup/servers.ts';
import { openTableCommand } from '../../harness/backup/table.ts';
import { figure, type Figure, type Report } from '../../harness/figures.ts';
import { makeRig } from '../../harness/postgres/rig.ts';
import { runScript } from '../../harness/production/database.ts';
import { must } from '../../harness/testbed/processes.ts';
import { measureSeconds, onArchiveStage, type ArchiveStage } from './archive/stage.ts';

const formatBytesSql = (megabytes: number): string =>
  `select string_agg(sha512(int4send(n)), '') from generate_series(1, ${megabytes} * 16384) n`;

const tables = {
  '300,000 rows': 'select n, md5(n::text), repeat(n::text, 15) from generate_series(1, 300000) n',
  'one bytea of 50 MB': formatBytesSql(50),
  'one bytea of 200 MB': formatBytesSql(200),
  'one text of 50 MB': `select encode((${formatBytesSql(25)}), 'hex')`,
};

/** `texts`: only the tables whose names contain one of these; all tables if there is none. */
export async function benchTable(texts: readonly string[], say: (line: string) => void): Promise<Report> {
  const wanted = Object.entries(tables).filter(
    ([name]) => texts.length === 0 || texts.some((text) => name.includes(text)),
  );
  if (wanted.length === 0) throw new Error(`the cases of table are: ${Object.keys(tables).join('; ')}`);
  const root = mkdtempSync('/var/tmp/cfb-');
  try {
    chmodSync(root, 0o755);
    const rig = makeRig(root);
    const figures: Figure[] = [];
    for (const [name, query] of wanted) {
      say(name);
      figures.push(...(await onArchiveStage(rig, '', (stage) => compare(stage, name, query))));
    }
    return { bench: 'table', figures };
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

async function compare({ world, primary }: ArchiveStage, name: string, query: string): Promise<readonly Figure[]> {
  await runScript(primary, `create database other; create table lost as ${query}; checkpoint`, 'postgres');
  await take(world, primary);
  await runScript(primary, 'drop table lost', 'postgres');
  const ours = await measure(world, () => openTableCommand(world, primary).restore('lost', '--database=postgres'));
  const pipe = '"$0/pg_dump" "$@" --table=lost_restored postgres | "$0/psql" "$@" -Xq -v ON_ERROR_STOP=1 other';
  const words = ['-o', 'pipefail', '-c', pipe, world.rig.programs, '-h', primary.folder, '-U', 'postgres'];
  const theirs = await measure(world, () => must('bash', words, { timeoutMs: 3_600_000 }));
  return [
    figure({ name: `${name}: time, beside pg_dump | psql`, unit: 's' }, [ours.seconds], [theirs.seconds]),
    figure({ name: `${name}: memory of clients and servers`, unit: 'MB' }, [ours.megabytes], [theirs.megabytes]),
  ];
}

async function measure(world: World, work: () => Promise<unknown>): Promise<{ seconds: number; megabytes: number }> {
  let megabytes = 0;
  const seconds = await measureSeconds(world, async () => (megabytes = await measurePeakMegabytes(work)));
  return { seconds, megabytes };
}
