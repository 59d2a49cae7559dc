// Databases of PostgreSQL 13 and 9.5 become those of a new region with 17, by the goals of cfha bootstrap: dumped,
// restored and upgraded.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from '../../../bootstrap/engine/goal.ts';
import { bring, dumped, expectEqual, refusal, startRegion, upgraded } from '../../harness/bootstrap/goals.ts';
import { must } from '../../harness/bootstrap/server.ts';
import {
  ask,
  createSource,
  describeContent,
  endMove,
  goBack,
  makeMove,
  oldData,
  stopSource,
  type Move,
} from '../../harness/bootstrap/source.ts';
import type { Case } from '../../harness/suite/case.ts';
import type { Level } from '../../harness/suite/entry.ts';
import { onServers } from '../../harness/suite/on-servers.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import {
  findCollationsOfCopy,
  findCollationsOfUpgrade,
  findMissingParts,
  physicalCopies,
  refuseMisplacedRows,
} from './findings.ts';
import { interrupt, interruptAfterEachCommand } from './interruptions.ts';
import { bringLargeDatabase } from './large.ts';
import { byDumpOfOldServer, byFileOfOldProgram, byUpgradeOfOldData } from './old-versions.ts';
import { awkwardMoves } from './awkward-paths.ts';
import { moveOddServers } from './oddities.ts';
import { carryLoginsByDump, nameWhatCannotMove, stopOldServer } from './old-server.ts';

async function byDump(move: Move): Promise<void> {
  await createSource(move);
  const [source, before] = [dumped(move), await describeContent(move.from)];
  expectEqual(await refusal(move, source), undefined, 'the preflight');
  await interrupt(move, source, { at: /copy the databases/, file: 'cfha-dump/dump/toc.dat' });
  await bring(move, source);
  await startRegion(move, source);
  expectEqual(await describeContent(move.to), before, 'the copy');
  expectEqual(await describeContent(move.from), before, 'the source');
}

async function byDumpOfBusyServer(move: Move): Promise<void> {
  await createSource(move);
  const write = (command: Command) =>
    command.summary.startsWith('compare')
      ? ask(move.from, 'vmdb_production', "INSERT INTO vms (name) VALUES ('late')")
      : Promise.resolve();
  const refused = await bring(move, dumped(move), write).then(() => 'accepted', String);
  expectEqual(/Stop the application[^]*vms: 20001[^]*vms: 20000/.test(refused), true, refused);
  expectEqual(existsSync(join(move.to.root, 'main')), false, 'the region has data');
  await ask(move.from, 'postgres', 'ALTER ROLE mover NOSUPERUSER');
  expectEqual((await refusal(move, dumped(move)))?.includes('is not a superuser'), true, 'another user');
}

async function byFile(move: Move): Promise<void> {
  await createSource(move);
  const { root, port, bindir } = move.from;
  const file = join(root, 'vmdb.dump');
  const dump = [`${bindir}/pg_dump`, '-h', root, '-p', String(port), '--format=custom', '-f', file, 'vmdb_production'];
  await must(['env', '-C', '/', 'runuser', '-u', 'postgres', '--', ...dump]);
  const source = { dump_file: file };
  expectEqual(await refusal(move, source), undefined, 'the preflight');
  expectEqual((await refusal(move, { dump_file: `${root}/main/PG_VERSION` })) === undefined, false, 'another file');
  await bring(move, source);
  await startRegion(move, source);
  const rows = 'SELECT count(*), sum(hashtextextended(vms::text, 7)) FROM vms';
  expectEqual(await ask(move.to, 'vmdb_production', rows), await ask(move.from, 'vmdb_production', rows), 'the rows');
  const owners =
    "SELECT DISTINCT pg_get_userbyid(relowner), rolsuper FROM pg_class JOIN pg_roles r ON r.oid = relowner WHERE relnamespace = 'public'::regnamespace";
  expectEqual(await ask(move.to, 'vmdb_production', owners), 'cloudforms|f', 'the owner');
}

async function byUpgrade(move: Move): Promise<void> {
  await createSource(move);
  const [source, before] = [upgraded(move), await describeContent(move.from)];
  expectEqual((await refusal(move, source))?.includes('not "shut down"'), true, 'a running server');
  await stopSource(move);
  expectEqual(await refusal(move, source), undefined, 'the preflight');
  await interrupt(move, source, { at: /pg_upgrade/, file: join(oldData(move), 'postmaster.pid') });
  expectEqual(await refusal(move, source), undefined, 'the preflight after an interrupted run');
  await interrupt(move, source, { at: /^upgrade the copy/, file: 'cfha-source/pg_cfha_new/cfha-upgrade' });
  await bring(move, source);
  await startRegion(move, source);
  expectEqual(await describeContent(move.to), before, 'the upgraded data');
  await goBack(move);
  expectEqual(await describeContent(move.from), before, 'the old data, which start again');
}

type BringCase = Case<Promise<Move>>;

const bringCase = (name: string, level: Level, play: (move: Move) => Promise<void>): BringCase => ({
  name,
  level,
  play: async (move) => play(await move),
});

await runSuite<BringCase>({
  cases: [
    bringCase('a running server is dumped into a new version, also after a killed run', 'release', byDump),
    bringCase('rows that are written to the source meanwhile are reported', 'full', byDumpOfBusyServer),
    bringCase('a file of pg_dump becomes the database of the region’s owner', 'full', byFile),
    bringCase('old data are upgraded, also after killed runs, and stay complete', 'release', byUpgrade),
    bringCase('dump: interrupted after each command', 'full', (move) => interruptAfterEachCommand(move, dumped(move))),
    bringCase('upgrade: interrupted after each command', 'full', (move) =>
      interruptAfterEachCommand(move, upgraded(move)),
    ),
    bringCase('10 GB are dumped, and upgraded, each after a killed run', 'bench', bringLargeDatabase),
    bringCase('9.5: a running server is dumped', 'full', byDumpOfOldServer),
    bringCase('9.5: old data are upgraded, and their hash indexes are valid', 'full', byUpgradeOfOldData),
    bringCase('9.5: a file of the old pg_dump is restored', 'full', byFileOfOldProgram),
    bringCase('missing extensions, libraries and locales are reported before the downtime', 'full', findMissingParts),
    {
      name: 'each random oddity of rules, roles and settings is carried over, or named before the downtime',
      level: 'release',
      play: async (move, { seed }) => moveOddServers(await move, seed),
    },
    ...(['clone', 'dump'] as const).map((way) =>
      bringCase(`${way}: a late write fails the move, and the old server ends with the next one`, 'release', (move) =>
        stopOldServer(move, way),
      ),
    ),
    bringCase('what cannot move is named, and an id accepts only its own difference', 'full', nameWhatCannotMove),
    bringCase('clone: rows that would be in the wrong partition end the move', 'full', refuseMisplacedRows),
    bringCase('dump: rules, md5 hashes and settings of 13 work in 17', 'full', carryLoginsByDump),
    bringCase('upgrade: indexes of another glibc are rebuilt if their order differs', 'full', findCollationsOfUpgrade),
    ...awkwardMoves.map(({ way, play }) => bringCase(`${way}: awkward paths stay whole`, 'full', play)),
    ...Object.entries(physicalCopies).map(([way, prepare]) =>
      bringCase(`${way}: indexes of another glibc or ICU are rebuilt if their order differs`, 'full', (move) =>
        findCollationsOfCopy(move, prepare),
      ),
    ),
  ],
  labels: ['data-safety'],
  play: onServers({ prefix: '/var/tmp/cfb-', jobs: 2, open: makeMove, close: endMove }),
});
