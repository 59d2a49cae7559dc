// What the cases of the safeguards and of the repairs share.
import { cfha, untilProtected } from '../../../harness/sites/tell.ts';
import { gtm, passwords, type Pair } from '../../../harness/sites/pair.ts';
import { addressOf } from '../../../harness/testbed/layout.ts';
import { untilFits } from '../../../harness/waiting.ts';
import { editConfig, restoreConfig } from '../bootstrap/built-pair.ts';
import type { Case } from '../cases.ts';

export const log = '/var/log/cfha-global.log';

export const client = `psql -XAtq 'postgresql://cloudforms:${passwords.cloudforms}@${addressOf('db1')}/vmdb_production?connect_timeout=3'`;

export async function untilSucceeds(pair: Pair, node: string, script: string): Promise<void> {
  await untilFits(
    `${node}: ${script}`,
    () => pair.on(node, ['sh', '-c', script]),
    ({ code }) => code === 0,
  );
}

/** Opens a session on the first site. Returns a function that tells whether the session can still commit. */
export async function openSession(pair: Pair): Promise<() => Promise<boolean>> {
  const folder = (await pair.sh(gtm, 'mktemp -d')).trim();
  const input = `select 'open';\n\\! until test -e ${folder}/go; do sleep 0.2; done\nselect 'committed', txid_current();\n`;
  await pair.sh(
    gtm,
    `cat >${folder}/sql; (${client}'&tcp_user_timeout=10000' -f ${folder}/sql || true; echo ended) >${folder}/out 2>&1 &`,
    { input },
  );
  await untilSucceeds(pair, gtm, `grep open ${folder}/out`);
  return async () => {
    await untilSucceeds(pair, gtm, `touch ${folder}/go; grep ended ${folder}/out`);
    return (await pair.sh(gtm, `cat ${folder}/out`)).includes('committed|');
  };
}

/** Changes global.yaml of both sites for one case. */
export function withConfig(sections: Parameters<typeof editConfig>[2]): NonNullable<Case['setting']> {
  const install = async (pair: Pair, change: (node: 'db1' | 'db2') => Promise<unknown>): Promise<void> => {
    for (const node of ['db1', 'db2'] as const) {
      await change(node);
      await cfha(pair, node, 'install');
    }
    await untilProtected(pair, 'db2');
  };
  return {
    apply: (pair) => install(pair, (node) => editConfig(pair, node, sections)),
    undo: (pair) => install(pair, (node) => restoreConfig(pair, node)),
  };
}
