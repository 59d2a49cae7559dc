// The questions of `cfha init`, and the region file that is built from the answers.

/** A question of `cfha init`. A flag on the command line can replace the typed answer. Blanks or commas separate several values. */
export type Question = {
  readonly flag: string;
  readonly asks: string;
  readonly example: string;
  /** The answer that is used if nothing is typed. */
  readonly usual?: string;
  /** Whether the answer has several values, so that the flag may be repeated. */
  readonly isList?: boolean;
};

export const questions = {
  region: { flag: 'region', asks: 'Name of the region', example: 'dc1', usual: 'dc1' },
  nodes: { flag: 'nodes', isList: true, asks: 'Nodes, as host name=address', example: 'db1=10.77.0.11 db2=10.77.0.12' },
  vip: { flag: 'vip', asks: 'Virtual IP and network prefix', example: '10.77.0.100/24' },
  agent: { flag: 'fence-agent', asks: 'Fence agent', example: 'fence_vmware_soap', usual: 'fence_vmware_soap' },
  options: {
    flag: 'fence-options',
    isList: true,
    asks: 'Options of the fence agent, without password',
    example: 'ip=10.77.0.1 username=cfha ssl=1',
  },
  machines: {
    flag: 'machines',
    isList: true,
    asks: 'Names of the nodes’ machines in the fence device',
    example: 'db1=vm-17 db2=vm-18',
  },
  database: { flag: 'database', asks: 'Name of the database', example: 'vmdb_production', usual: 'vmdb_production' },
  owner: { flag: 'owner', asks: 'Owner of the database', example: 'cloudforms', usual: 'cloudforms' },
  clients: { flag: 'clients', isList: true, asks: 'Client networks', example: '10.77.0.0/24' },
} as const satisfies Record<string, Question>;

export type Answers = Readonly<Record<keyof typeof questions, string>>;

export const splitWords = (text: string): string[] => text.split(/[\s,]+/).filter((word) => word !== '');
/** Parses `db1=vm-17 db2="DB 2"`. A value with blanks or commas needs quotes. */
export const parsePairs = (text: string): [string, string][] =>
  [...text.matchAll(/([^\s,=]+)=?(?:(["'])(.*?)\2(?![^\s,])|([^\s,]*))/g)].map(
    ([, name = '', , inQuotes, plain = '']) => [name, inQuotes ?? plain],
  );

export function buildRegionFile(answers: Answers) {
  const [address = '', prefix = ''] = answers.vip.split(/\/(.*)/);
  const ownerFile = answers.owner === 'fencing' ? 'owner.password' : `${answers.owner}.password`;
  return {
    region: answers.region,
    nodes: parsePairs(answers.nodes).map(([name, at]) => ({ name, address: at })),
    packages: 'install',
    vip: { address, prefix: /^\s*\d+$/.test(prefix) ? Number(prefix) : prefix },
    fencing: {
      agent: answers.agent,
      options: Object.fromEntries(parsePairs(answers.options)),
      password: { file: 'fencing.password' },
      hosts: Object.fromEntries(parsePairs(answers.machines)),
    },
    postgres: {
      replication: { mode: 'async', user: 'replicator', password: { file: 'replicator.password' } },
      database: { name: answers.database, owner: answers.owner, password: { file: ownerFile } },
      clients: splitWords(answers.clients),
    },
  };
}
