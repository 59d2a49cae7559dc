// The production database on the nodes of a testbed.
import { chooseCombination, listSettings } from '../../harness/production/combination.ts';
import { readContent, type Content } from '../../harness/production/content.ts';
import { base, defineFeature } from '../../harness/production/features.ts';
import { sqlOn } from '../../harness/region/several.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { shell } from '../../harness/region/words.ts';
import { initOf } from '../../harness/testbed/node.ts';

const combination = chooseCombination(undefined, {});
const parts = [base, ...combination.features.map(defineFeature)];
const site = { major: 15, tablespace: '/srv/fast disk', publisher: '/nowhere' };

export const productionSettings = listSettings(combination, site.major);

export async function makeVolumes(stage: Stage): Promise<void> {
  for (const node of stage.nodes)
    await stage.must(node, ['install', '-d', '-o', 'postgres', '-m', '700', site.tablespace]);
}

const joinScripts = (scripts: readonly (string | undefined)[]): string =>
  `\\setenv PGCLIENTENCODING UTF8\n${scripts.join('\n\\connect shop\n')}`;

export async function createProduction(stage: Stage, node: string): Promise<void> {
  await makeVolumes(stage);
  await sqlOn(stage, { node, database: 'postgres' }, joinScripts(parts.map(({ create }) => create?.(site))));
}

export async function workOneRound(stage: Stage, node: string): Promise<void> {
  await sqlOn(stage, { node, database: 'shop' }, joinScripts(parts.map(({ work }) => work)));
}

/** Reads through the node's socket, at which the server trusts this process meanwhile. */
export async function readNodeContent(stage: Stage, node: string): Promise<Content> {
  const edit = async (command: string): Promise<void> => {
    await shell(stage, node, `sed -i '${command}' ${stage.paths.data}/pg_hba.conf`);
    await sqlOn(stage, node, 'select pg_reload_conf()');
  };
  await edit('1i local all postgres trust');
  return readContent({ folder: `/proc/${String(initOf(stage.testbed.layout, node))}/root/run/postgresql` }).finally(
    () => edit('1d'),
  );
}
