// Writes through both applications, and looks for the acknowledged writes in a database.
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Stage } from '../../../harness/region/stage.ts';
import { exitCode } from '../../../harness/testbed/processes.ts';
import { untilFits } from '../../../harness/waiting.ts';
import { zabbixItem } from './installation.ts';

const applications = ['Redmine', 'Zabbix'] as const;
export type Application = (typeof applications)[number];

/** A write without an error was acknowledged. */
export type Write = Readonly<{ application: Application; value: number; endMs: number; error: string | undefined }>;

export type Query = (database: string, sql: string) => Promise<string>;

const storedSql = {
  Redmine: 'SELECT subject FROM issues',
  Zabbix: `SELECT value FROM history_uint WHERE itemid = ${zabbixItem}`,
} as const;

const listAcknowledged = (writes: readonly Write[], application: Application): readonly Write[] =>
  writes.filter((write) => write.application === application && write.error === undefined);

/** Does the work between two writes that each application acknowledges. Returns the writes from the first of these. */
export async function whileWriting(stage: Stage, work: () => Promise<unknown>): Promise<readonly Write[]> {
  const argv = [process.execPath, join(import.meta.dirname, 'writer.ts')];
  const child = stage.testbed.start('admin', argv, { stdio: ['pipe', 'pipe', 'inherit'] });
  const writes: Write[] = [];
  if (child.stdout) createInterface(child.stdout).on('line', (line) => writes.push(JSON.parse(line) as Write));
  const untilBothWork = (sinceMs = Date.now()) =>
    untilFits(
      'both applications acknowledge a write',
      () => applications.map((name) => writes.findLast(({ application }) => application === name)),
      (last) => last.every((write) => write !== undefined && write.error === undefined && write.value > sinceMs),
    );
  let begin: number;
  try {
    await untilBothWork();
    begin = writes.length;
    await work();
    await untilBothWork();
  } finally {
    child.stdin?.end();
    await exitCode(child);
  }
  return writes.filter(({ error }, n) => error === undefined || n >= begin);
}

/** Zabbix acknowledges a value before it stores it. */
export async function untilStored(writes: readonly Write[], query: Query): Promise<void> {
  for (const application of applications) {
    const listLost = async (): Promise<readonly Write[]> => {
      const stored = new Set((await query(application.toLowerCase(), storedSql[application])).split('\n').map(Number));
      return listAcknowledged(writes, application).filter(({ value }) => !stored.has(value));
    };
    await untilFits(`the database has all that ${application} has acknowledged`, listLost, ({ length }) => !length);
  }
}

export function describeWrites(writes: readonly Write[]): string {
  const describe = (application: Application): string => {
    const times = listAcknowledged(writes, application).map(({ endMs }) => endMs);
    const gapMs = Math.max(...times.map((ms, n) => ms - (times[n - 1] ?? ms)));
    const errors = writes.filter((write) => write.application === application).length - times.length;
    return `${application} ${times.length} writes, ${errors} errors, longest wait ${(gapMs / 1000).toFixed(1)} s`;
  };
  return applications.map(describe).join('; ');
}
