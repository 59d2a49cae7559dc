// What a journey's region is at one time, and the keys of its region file. Pure.
import { addressOf } from '../../../../harness/testbed/layout.ts';
import { thirdNode } from '../team.ts';

export type Shape = Readonly<{
  mode: 'sync' | 'async';
  /** The role of db3. */
  third: 'spare' | 'standby' | 'reader' | 'delayed reader' | 'quorum host';
  tls: boolean;
  repository: boolean;
  monitoring: boolean;
  readersVip: boolean;
  settings: Readonly<Record<string, string>>;
}>;

/** Longer than a failover, so that the reader stops streaming. Shorter than a journey, so that its replay begins. */
export const delaySeconds = 120;

export const readersAddress = '10.77.0.101';

export const hasThirdNode = ({ third }: Shape): boolean => third !== 'spare' && third !== 'quorum host';

export const listMembers = (shape: Shape): readonly string[] => ['db1', 'db2', ...(hasThirdNode(shape) ? ['db3'] : [])];

const when = (isWanted: boolean, value: unknown): unknown => (isWanted ? value : undefined);

export function listKeys(shape: Shape): Readonly<Record<string, unknown>> {
  const { third } = shape;
  const repository = {
    directory: '/srv/backup',
    mount: { from: '/dev/backup', type: 'ext4' },
    key: { file: 'backup.key' },
  };
  return {
    ...Object.fromEntries(Object.entries(thirdNode).map(([key, value]) => [key, when(hasThirdNode(shape), value)])),
    'nodes.2.role': when(third.endsWith('reader'), 'reader'),
    'nodes.2.replay_delay': when(third === 'delayed reader', `${delaySeconds}s`),
    quorum: when(third === 'quorum host', {
      host: 'db3',
      address: addressOf('db3'),
      password: { file: 'hacluster.password' },
    }),
    tls: when(shape.tls, { issue: 'internal' }),
    backup: when(shape.repository, { repository }),
    monitoring: when(shape.monitoring, { allow: ['10.77.0.0/24'] }),
    'vip.readers': when(shape.readersVip, { address: readersAddress }),
    packages: 'install',
    'postgres.version': 15,
    'postgres.replication.mode': shape.mode,
    'postgres.settings': shape.settings,
  };
}
