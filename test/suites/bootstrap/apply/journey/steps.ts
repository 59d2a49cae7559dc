// What an administrator does on a journey: changes of the region file, and the commands of day two.
import { randomBytes } from 'node:crypto';
import { findPrimary } from '../../../../harness/bootstrap/members.ts';
import { sqlOn } from '../../../../harness/region/several.ts';
import type { Stage } from '../../../../harness/region/stage.ts';
import { waitForNextPromotion } from '../../../../harness/region/until.ts';
import { expect, untilFits } from '../../../../harness/waiting.ts';
import type { Folder } from '../../../../harness/bootstrap/folder.ts';
import { listMembers, type Shape } from './shape.ts';

/** `shape`: the region after the step, which the folder's file describes already. */
export type Scene = Readonly<{ stage: Stage; folder: Folder; shape: Shape }>;

export type Step = Readonly<{
  name: string;
  needs?: (shape: Shape) => boolean;
  change?: (shape: Shape) => Partial<Shape>;
  /** An asynchronous region may lose commits in this step. */
  isFailure?: true;
  play: (scene: Scene) => Promise<unknown>;
}>;

/** Runs all lines, and throws if one has failed. `NODE` stands for the last node that is not the primary. */
const type =
  (...lines: readonly string[]) =>
  async ({ stage, folder, shape }: Scene): Promise<void> => {
    const primary = await findPrimary(stage);
    const node = listMembers(shape).findLast((one) => one !== primary) ?? '';
    const failures: string[] = [];
    for (const line of lines) {
      const { code } = await folder.cfha(
        line.replace('FILE', 'region.yaml').replace('NODE', node).replace('PRIMARY', primary),
      );
      if (code !== 0) failures.push(`cfha ${line}: exit code ${code}`);
    }
    expect(failures.length === 0, failures.join('; '));
  };

const apply = type('apply FILE --yes');
const applyWithRestart = type('apply FILE --yes --restart');

/** The step by which a running region gets one feature of `shape`. */
export function addFeature(feature: keyof Shape, shape: Shape): Step {
  return {
    name: `add ${feature === 'third' ? `the ${shape.third}` : feature}`,
    change: () => ({ [feature]: shape[feature] }),
    play: applyWithRestart,
  };
}

const set =
  (values: Shape['settings']) =>
  ({ settings }: Shape): Partial<Shape> => ({ settings: { ...settings, ...values } });

function changePasswords(scene: Scene): Promise<void> {
  for (const role of ['replicator', 'cloudforms'])
    scene.folder.write(`${role}.password`, randomBytes(16).toString('hex'));
  return apply(scene);
}

async function restoreDroppedTable(scene: Scene): Promise<void> {
  const { stage } = scene;
  const primary = await findPrimary(stage);
  await sqlOn(stage, primary, 'create table prices as select 42 as price');
  await type('backup take FILE')(scene);
  await sqlOn(stage, primary, 'drop table prices');
  await type('backup restore-table FILE prices --yes', 'backup check FILE')(scene);
  expect((await sqlOn(stage, primary, 'table prices_restored')) === '42', 'the restored table lacks its row');
}

/** The former primary returns by itself, unless it has commits that the new one lacks. */
async function losePrimary({ stage, folder }: Scene): Promise<void> {
  const lost = await findPrimary(stage);
  const next = await waitForNextPromotion(stage, () => stage.testbed.power('off', lost), 300);
  const advice = /^To do: .*cfha (rejoin|unlock)/m;
  const { stdout } = await untilFits(
    `${lost} is back`,
    () => stage.on(next, ['cfha', 'status']),
    (status) => /^Failover works: +yes/m.test(status.stdout) || advice.test(status.stdout),
  );
  if (advice.test(stdout)) await folder.expectExit(0, `rejoin region.yaml ${lost} --accept-loss --yes`);
}

/** The three journeys of a seed share these steps. */
export const dealtSteps: readonly Step[] = [
  { name: 'restore a dropped table', needs: ({ repository }) => repository, play: restoreDroppedTable },
  {
    name: 'renew the certificates',
    needs: ({ tls }) => tls,
    play: type('certificates FILE --renew', 'apply FILE --yes'),
  },
  { name: 'change a setting', change: set({ work_mem: '32MB' }), play: apply },
  { name: 'lower a limit', change: set({ max_connections: '80' }), play: applyWithRestart },
  {
    name: 'change the mode',
    change: ({ mode }) => ({ mode: mode === 'sync' ? 'async' : 'sync' }),
    play: applyWithRestart,
  },
  { name: 'change the passwords', play: changePasswords },
  { name: 'restart two servers', play: type('restart FILE NODE --yes', 'restart FILE PRIMARY --yes') },
  { name: 'standby and unstandby', play: type('standby FILE NODE --yes', 'unstandby FILE NODE --yes') },
  { name: 'pause and resume', play: type('pause FILE --for 10m --why test --yes', 'resume FILE --yes') },
  { name: 'stop and start', play: type('stop FILE --yes', 'start FILE --yes') },
  { name: 'update', play: type('update FILE --command true --yes') },
  { name: 'clone a node', play: type('rejoin FILE NODE --clone --accept-loss --yes') },
];

/** Each journey has one of these. */
export const primaryChanges: readonly Step[] = [
  { name: 'the primary loses its power', isFailure: true, play: losePrimary },
  { name: 'switch over', play: type('switchover FILE --yes') },
];

export const inspection: Step = {
  name: 'inspect',
  play: type('status FILE --verbose', 'check FILE', 'history FILE', 'verify FILE --static'),
};

/** A journey with a reader ends with one of these. */
export const endings: readonly Step[] = [
  { name: 'make the reader a standby', change: () => ({ third: 'standby' }), play: applyWithRestart },
  { name: 'remove the reader', change: () => ({ third: 'spare' }), play: type('apply FILE --yes --remove db3') },
];
