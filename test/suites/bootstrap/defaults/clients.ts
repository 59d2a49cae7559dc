// An application with the default settings of libpq.
import { randomUUID } from 'node:crypto';
import type { Stage } from '../../../harness/region/stage.ts';
import { overhear } from '../../../harness/testbed/client/wire.ts';
import { vipAddress } from '../../../harness/testbed/layout.ts';
import { untilPrimary } from '../../../harness/region/kinds/jobs.ts';
import { waitUntil } from '../../../harness/waiting.ts';

export async function askAsOwner({ must, region }: Stage, sql: string): Promise<string> {
  const psql = `PGPASSWORD=$(cat "$1") psql -XAtq -v ON_ERROR_STOP=1 -h ${vipAddress} -U cloudforms vmdb_production`;
  return (await must('admin', ['sh', '-c', psql, 'psql', region.passwords.cloudforms.file], { input: sql })).trim();
}

/** Writes a row, and waits until the standby has it. */
export async function writeRow(stage: Stage, word: string): Promise<void> {
  await askAsOwner(stage, `create table if not exists salaries (word text); insert into salaries values ('${word}')`);
  const standby = stage.otherThan(await untilPrimary(stage));
  const psql = ['env', '-C', '/', 'runuser', '-u', 'postgres', '--', 'psql', '-XAtq', 'vmdb_production', '-c'];
  const hasRow = async () => (await stage.on(standby, [...psql, 'table salaries'])).stdout.includes(word);
  await waitUntil(`${standby} has the row`, hasRow, 60);
}

export async function isRowReadable(stage: Stage): Promise<boolean> {
  const row = randomUUID();
  const { found, lost } = await overhear(stage.testbed.layout, { row }, () => writeRow(stage, row));
  if (lost > 0) throw new Error(`${lost} packets were not read`);
  return found.length > 0;
}
