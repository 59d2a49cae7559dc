// The journey's region: its file for each set of nodes, and the dump of its production database.
import { parse, stringify } from 'yaml';
import { selectMembers } from '../../../harness/bootstrap/members.ts';
import { withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { productionSettings } from '../fixture.ts';

export const readersAddress = '10.77.0.101';

type Keys = Readonly<{ vip: object; postgres: object; nodes: readonly { name: string }[] }>;

/** Returns the stage of a region that has only these nodes of the testbed. `all`: the stage of the whole testbed. */
export function withMembers(all: Stage, nodes: Stage['nodes'], reader?: string): Stage {
  const plain = selectMembers(all, nodes);
  const keys = parse(plain.region.text) as Keys;
  const text = stringify({
    ...keys,
    nodes: keys.nodes.map((node) => (node.name === reader ? { ...node, role: 'reader' } : node)),
    vip: { ...keys.vip, readers: reader === undefined ? undefined : { address: readersAddress } },
    tls: { issue: 'internal' },
    firewall: { program: 'nftables' },
    postgres: { ...keys.postgres, settings: productionSettings },
  });
  return withRegionFile(plain, 'journey.yaml', text);
}

const asPostgres = ['runuser', '-u', 'postgres', '--', 'env', '-C', '/', 'PGCLIENTENCODING=UTF8'];

/** A promotion sets sequences ahead, each dump has its own key, and the removal takes cfha's roles away. */
const mayDiffer = /^(SELECT pg_catalog\.setval|\\(un)?restrict )|\b(replicator|cfha_\w+)\b/;

/** Returns the lines of a dump of all but the client's database. */
export async function dumpProductionData(stage: Stage, primary: string): Promise<readonly string[]> {
  const options = ['--exclude-database=vmdb_production', '--no-unlogged-table-data', '--encoding=SQL_ASCII'];
  const dump = await stage.must(primary, [...asPostgres, 'pg_dumpall', ...options]);
  return dump.split('\n').filter((line) => !mayDiffer.test(line));
}
