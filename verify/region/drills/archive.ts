// The programs of the drill `archive`. The primary writes the name and the hash of a segment into a table, from which
// each standby reads them.
import type { Result } from '../../../lib/host/processes/exec.ts';
import { quoted } from '../../../lib/host/processes/shell.ts';
import { expandRestoreCommand } from '../../../lib/postgres/wal/restore-command.ts';
import { endProgram, type StepProgram } from '../../drills/drill.ts';
import type { RegionBaseline } from '../drill.ts';
import { buildPsqlCommand, wrapAsServiceUser } from './steps.ts';

const findHash = ({ stdout }: Result): string | undefined => stdout.match(/^[0-9a-f]{64}(?= )/gm)?.at(-1);

const archiveSeconds = 60;

export function archiveSegment(s: RegionBaseline): StepProgram {
  return async ({ run, pause }) => {
    const ask = (text: string): Promise<Result> => run(buildPsqlCommand(s, text));
    const named = await ask('select pg_walfile_name(pg_current_wal_lsn())');
    const wal = /^[0-9A-F]{24}$/m.exec(named.stdout)?.[0];
    if (wal === undefined) return named;
    const switched = await ask('select pg_switch_wal()');
    if (switched.code !== 0) return switched;
    const hashed = await run(wrapAsServiceUser(s, `timeout 20 sha256sum ${quoted(`${s.place.pgdata}/pg_wal/${wal}`)}`));
    const hash = findHash(hashed);
    if (hash === undefined) return hashed;
    const stored = await ask(
      `drop table if exists cfha_verify.archived; create table cfha_verify.archived as select '${wal}'::text as wal, '${hash}'::text as hash`,
    );
    if (stored.code !== 0) return stored;
    for (let n = 0; n < archiveSeconds; n++, await pause()) {
      const last = await ask('select last_archived_wal from pg_stat_archiver');
      if (isAtOrAfter(last, wal)) return endProgram(0, `${wal} is archived`);
    }
    return endProgram(1, `${wal} is not archived after ${archiveSeconds} s`);
  };
}

const isAtOrAfter = ({ stdout }: Result, wal: string): boolean => (/^[0-9A-F]{8}\S*$/m.exec(stdout)?.[0] ?? '') >= wal;

export function restoreSegment(s: RegionBaseline): StepProgram {
  return async ({ run }) => {
    const row = await run(buildPsqlCommand(s, "select wal || ' ' || hash from cfha_verify.archived"));
    const [, wal, hash] = /^([0-9A-F]{24}) (\S+)$/m.exec(row.stdout) ?? [];
    if (wal === undefined) return row;
    // The restore_command may contain a secret, so it is no argument.
    const program = `place=$(mktemp -d)
( ${expandRestoreCommand(s.archive.restoreCommand, wal, '$place/restored')} ) >&2 </dev/null
sha256sum "$place/restored"; rm -rf -- "$place"`;
    const restored = await run(`printf %s ${quoted(program)} | ( ${wrapAsServiceUser(s, 'timeout 25 sh -s')} )`);
    return findHash(restored) === hash ? endProgram(0, 'restored unchanged') : restored;
  };
}
