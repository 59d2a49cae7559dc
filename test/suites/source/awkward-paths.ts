// Each way to bring a database, from and to paths with blanks, commas, quotes and letters outside ASCII.
import { appendFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { stopServerArgv } from '../../../bootstrap/server/commands.ts';
import { awkwardName } from '../../harness/bootstrap/awkward-paths.ts';
import { dumped, expectEqual, refusal, type Source } from '../../harness/bootstrap/goals.ts';
import { create, must } from '../../harness/bootstrap/server.ts';
import { ask, asService, createSource, oldData, stopSource, type Move } from '../../harness/bootstrap/source.ts';

/** Prepares the source, at `path` if it has one. */
type Preparation = (move: Move, path: string) => Promise<Source>;

export const preparations = {
  dump: (move) => Promise.resolve(dumped(move)),
  dump_file: async ({ from: { root, port, bindir } }, path) => {
    await must(asService(`${bindir}/pg_dump`, '-h', root, '-p', String(port), '-Fc', '-f', path, 'vmdb_production'));
    return { dump_file: path };
  },
  clone: async (move) => {
    appendFileSync(join(oldData(move), 'pg_hba.conf'), 'host replication all 127.0.0.1/32 scram-sha-256\n');
    await ask(move.from, 'postgres', 'SELECT pg_reload_conf()');
    return { clone: dumped(move)['dump'] };
  },
  tar: async (move, path) => {
    await stopSource(move);
    await must(asService('tar', '-C', move.from.root, '-cf', path, 'main'));
    return { tar: path };
  },
  upgrade: async (move, path) => {
    await stopSource(move);
    renameSync(oldData(move), path);
    return { upgrade: { data: path, programs: move.from.bindir } };
  },
} satisfies Readonly<Record<string, Preparation>>;

const rowsSql = 'SELECT count(*), sum(hashtextextended(vms::text, 7)) FROM vms';

async function bringToAwkwardPath(move: Move, prepare: Preparation): Promise<void> {
  await createSource(move);
  const rows = await ask(move.from, 'vmdb_production', rowsSql);
  const source = await prepare(move, join(move.from.root, awkwardName));
  expectEqual(await refusal(move, source), undefined, 'the preflight');
  const data = join(move.to.root, awkwardName);
  const context = await create(move.to, { source, data });
  const copied = await ask(move.to, 'vmdb_production', rowsSql).finally(() => must(stopServerArgv(context, data)));
  expectEqual(copied, rows, 'the rows');
}

/** Only an upgrade starts from an earlier version. */
export const awkwardMoves = Object.entries(preparations).map(([way, prepare]) => ({
  way,
  play: ({ from, to }: Move): Promise<void> =>
    bringToAwkwardPath({ from: way === 'upgrade' ? from : { ...from, bindir: to.bindir }, to }, prepare),
}));
