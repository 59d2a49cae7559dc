// The production database as the source of a new region.
import { expectContent, readContent } from './fixture/content.ts';
import { addLateTablespace, runScript } from './fixture/database.ts';
import type { ProductionCase, Stage } from './fixture/stage.ts';
import { expectNotes, makeMove, startSource } from './source-move.ts';

/** A dump has neither open transactions nor the positions of subscriptions. */
const notInDumps = [/^prepared transaction /, /^origin of subscription /];

async function byDump(stage: Stage): Promise<void> {
  const from = await startSource(stage);
  await addLateTablespace(from);
  await runScript(
    from,
    'ALTER DATABASE shop SET default_transaction_read_only = on; GRANT CREATE ON TABLESPACE late TO clerk',
  );
  const [move, content] = [makeMove(stage, { dump: from.login }), await readContent(from)];
  await move.endBefore(/^rename/);
  const notes = await move.run();

  await move.expectRegion(content, notInDumps);
  await expectContent(from, content);
  const { features } = from.combination;
  expectNotes(notes, [
    /read_only = on for: .*all roles in shop/,
    /tablespaces in other directories: .*late comer is now .*late comer\/region-/,
    ...(features.includes('prepared transactions') ? [/not get these prepared transactions: .*in doubt in shop/] : []),
    ...(features.includes('subscriptions') ? [/not get the positions of these subscriptions: .*branch_1 in shop/] : []),
    ...(features.includes('limits') ? [/not get the source’s values of these settings: .*TimeZone/] : []),
  ]);
}

export const sourceCases: readonly ProductionCase[] = [
  { name: 'source.dump: everything is copied or named, also after an interrupted run', play: byDump },
];
