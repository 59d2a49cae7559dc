// What PostgreSQL's own tools say about the database with every kind of object: pg_dump and pg_amcheck.
import { join } from 'node:path';
import { ensureInstallation, isInstallable, type MajorVersion } from '../postgres/installations.ts';
import { must } from '../testbed/processes.ts';
import { everyKindDatabase } from './every-kind.ts';

export type Server = Readonly<{ folder: string; port?: number; major: number }>;

/**
 * One version of the tools reads all servers, so that the dumps before and after an upgrade are equal. A machine that
 * cannot get it has only one version anyway.
 */
async function runTool(tool: string, { folder, port = 5432, major }: Server, options: readonly string[]) {
  const programs = await ensureInstallation(major < 18 && isInstallable(18) ? 18 : (major as MajorVersion));
  const login = ['-h', folder, '-p', String(port), '-U', 'postgres', '-d', everyKindDatabase];
  return must(join(programs, tool), [...login, ...options]);
}

/** A SET belongs to the next object. PostgreSQL 14 has given each range type a multirange type. */
const notOfObject = /^(SET | +multirange_type_name ).*\n/gm;

/** From 16 on, the server names the columns of a view of one table without the table. */
const omitTableNames = (sql: string): string => sql.replaceAll(/\b(hen|egg|steps|counted)\./g, '');

/** Returns the statements of a dump, by the object that they define. catalog.ts describes the schema public. */
export async function readDefinitions(server: Server): Promise<[key: string, value: string][]> {
  const dump = await runTool('pg_dump', server, ['--schema-only', '--restrict-key=key']);
  const entries = dump.matchAll(/^-- Name: (.*); Type: (.*); Schema: .*\n--\n([^]*?)(?=^--\n)/gm);
  return [...entries]
    .filter(([, name]) => name !== 'public' && name !== 'SCHEMA public')
    .map(([, name, type, sql = '']) => [
      `dump of ${type} ${name}`,
      omitTableNames(sql.replaceAll(notOfObject, '')).trim(),
    ]);
}

/** Throws if a table or an index is damaged. amcheck reads tables from version 1.3 on, that of PostgreSQL 14. */
export async function expectUndamaged(server: Server, amcheckVersion: string): Promise<void> {
  await runTool('pg_amcheck', server, ['--heapallindexed', ...(amcheckVersion === '1.2' ? ['--index=*'] : [])]);
}
