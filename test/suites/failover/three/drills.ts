// Endings of a region with three nodes: it loses any node, and a second one after the first has returned.
import { readPair, untilAllStream, type Ending, type Pair } from '../../../harness/endings/ending.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { untilMoreRows } from '../../../harness/region/survived.ts';
import { waitForPower, waitForNextPromotion } from '../../../harness/region/until.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';

/** Cuts the primary's power, and waits for the next primary. Fencing switches the node on again. */
async function losePrimary(stage: Stage, primary: string): Promise<string> {
  const next = await waitForNextPromotion(stage, () => stage.testbed.power('off', primary));
  await untilMoreRows(stage, next, 50);
  await waitForPower(stage);
  return next;
}

/** Cuts a standby's power, and waits until it streams again. The primary must not move. */
async function loseStandby(stage: Stage, { primary, standby }: Pair): Promise<void> {
  await stage.testbed.power('off', standby);
  await untilMoreRows(stage, primary, 50);
  await waitForPower(stage);
  await untilAllStream(stage, 240);
  const now = (await readPair(stage)).primary;
  expect(now === primary, `the loss of the standby ${standby} moved the primary from ${primary} to ${now}`);
}

/**
 * Gives the other standby an outdated `data-status`, as just after its return, so that the primary's next monitor must
 * write the CIB. That write blocks until Corosync has formed the new membership, which takes longer than
 * crm_attr_timeout.
 */
async function loseStandbyDuringCibWrite(stage: Stage, pair: Pair): Promise<void> {
  const other = stage.nodes.find((node) => node !== pair.primary && node !== pair.standby) ?? '';
  const attribute = [`--node=${other}`, '--name=postgresql-data-status', '--lifetime=forever'];
  await stage.must(pair.primary, ['crm_attribute', ...attribute, '--update=CATCHUP|ASYNC']);
  await loseStandby(stage, pair);
}

/** Both standbys have the same WAL, so only the command decides which one is promoted. Each node is named twice. */
async function switchToEachNode(stage: Stage, { primary }: Pair): Promise<void> {
  const standbys = stage.nodes.filter((node) => node !== primary);
  for (const target of [...standbys, primary, ...standbys.toReversed(), primary]) {
    await stage.must(target, ['cfha', 'switchover', '--to', target, '--yes']);
    await untilMoreRows(stage, target, 50);
    await untilAllStream(stage, 240);
  }
}

/** `maxLostRows`: acknowledged rows that each loss of a primary may cost. */
export function drillsOf(maxLostRows: number): readonly Ending[] {
  return [
    { name: 'cfha switchover to each node', level: 'full', disrupt: switchToEachNode },
    {
      name: 'primary’s plug pulled',
      level: 'release',
      maxLostRows,
      seconds: 240,
      disrupt: async (stage, { primary }) => {
        await losePrimary(stage, primary);
      },
    },
    {
      name: 'a standby’s plug pulled',
      level: 'full',
      seconds: 240,
      disrupt: loseStandby,
    },
    {
      name: 'a standby’s plug pulled while the primary records the other standby',
      level: 'full',
      seconds: 240,
      disrupt: loseStandbyDuringCibWrite,
    },
    {
      name: 'primary’s network cut',
      level: 'full',
      maxLostRows,
      seconds: 240,
      disrupt: async (stage, { primary }) => {
        const next = await waitForNextPromotion(stage, async () => {
          await stage.testbed.net('cut', primary);
          await waitUntil(`${primary} is fenced`, () => Promise.resolve(!stage.testbed.isOn(primary)), 60);
          await stage.testbed.net('heal', primary);
        });
        await untilMoreRows(stage, next, 50);
        await waitForPower(stage);
      },
    },
    {
      name: 'primary’s plug pulled, and the next one’s when the first is back',
      level: 'full',
      maxLostRows: 2 * maxLostRows,
      seconds: 240,
      disrupt: async (stage, { primary }) => {
        const next = await losePrimary(stage, primary);
        await untilAllStream(stage, 240);
        await losePrimary(stage, next);
      },
    },
    {
      name: 'a standby’s plug pulled, and the primary’s when it is back',
      level: 'full',
      maxLostRows,
      seconds: 240,
      disrupt: async (stage, pair) => {
        await loseStandby(stage, pair);
        await losePrimary(stage, pair.primary);
      },
    },
  ];
}
