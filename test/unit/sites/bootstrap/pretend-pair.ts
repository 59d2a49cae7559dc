// A sites file, its context, and the facts of bare hosts and of a healthy pair.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import type { HostFacts } from '../../../../bootstrap/look/facts.ts';
import { buildPairContext, type PairContext } from '../../../../sites/bootstrap/context.ts';
import type { MemberFacts, PairFacts } from '../../../../sites/bootstrap/facts.ts';
import { parseSitesFile } from '../../../../sites/bootstrap/sites-file.ts';
import { configFile } from '../../../../sites/config/site-name.ts';
import { aContext } from '../../bootstrap/pretend-hosts.ts';
import { aPrimary, aStandby } from '../pretend-sites.ts';
import { reportFacts } from '../simulated-administrator.ts';

export const aSitesFile = {
  pair: 'global',
  first: { host: 'db1', address: '10.77.0.11' },
  second: { host: 'db2', address: '10.77.0.12' },
  witnesses: { secret: { file: 'secret' }, hosts: ['10.77.0.13', '10.77.0.14', '10.77.0.15'] },
  site_login: 'create',
  archive: { write: '/srv/wal', read: '/mnt/wal' },
  postgres: {
    replication: { user: 'replicator', password: { env: 'PASSWORD' } },
    database: { name: 'vmdb', owner: 'app', password: { env: 'PASSWORD' } },
    clients: ['10.78.0.0/24'],
  },
};

export function readSitesFile(changes: object = {}, secret = 'sixteen characters or more') {
  const folder = mkdtempSync(join(tmpdir(), 'cfha-sites-'));
  try {
    writeFileSync(join(folder, 'secret'), secret, { mode: 0o600 });
    const input = { fromEnvironment: () => 'a password', ask: () => undefined };
    return parseSitesFile(stringify({ ...aSitesFile, ...changes }), folder, input);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

export function aPairContext(changes: object = {}, secret?: string): PairContext {
  const file = readSitesFile(changes, secret);
  const context = 'problems' in file ? file : buildPairContext(aContext(file.spec), file);
  if ('problems' in context) throw new Error(JSON.stringify(context.problems));
  return context;
}

export type Member = HostFacts & MemberFacts;

const bareHost: Member = {
  files: {},
  names: {},
  addresses: [],
  units: {},
  corosync: undefined,
  authenticated: [],
  cluster: undefined,
  data: { state: 'absent' },
  server: { state: 'stopped' },
  pendingRestart: [],
  unloadedFiles: [],
  firewall: false,
  vipAnswers: false,
  config: undefined,
  votesFor: [],
  status: undefined,
  followedEpoch: undefined,
  startsAsStandby: false,
  streamsUnverified: false,
  canArchive: false,
  loginKey: undefined,
  authorizedKeys: [],
};

function collectFacts({ installations }: PairContext, describe: (name: string) => Member): PairFacts {
  const all = Object.keys(installations).map((name) => [name, describe(name)] as const);
  const [hosts, witnesses] = [Object.fromEntries(all.slice(0, 2)), Object.fromEntries(all.slice(2))];
  return { hosts, witnesses, members: { ...hosts, ...witnesses } };
}

export const bareFacts = (context: PairContext): PairFacts => collectFacts(context, () => bareHost);

export const asPrimary = {
  server: { state: 'primary', roles: {}, attributes: {}, databases: {}, locales: {} },
  status: reportFacts(aPrimary),
  startsAsStandby: false,
} as const;
export const asStandby = {
  server: { state: 'standby' },
  status: reportFacts(aStandby),
  startsAsStandby: true,
} as const;
export const asNewMachine = bareHost;

/**
 * Returns the facts of a pair that has its data, passwords and global.yaml, with db1 as the primary. `changes`: by
 * host.
 */
export function builtFacts(context: PairContext, changes: Readonly<Record<string, Partial<Member>>> = {}): PairFacts {
  return collectFacts(context, (name) => {
    const inputs = context.installations[name]?.inputs ?? [];
    const site: Partial<Member> = {
      ...(name === 'db1' ? asPrimary : asStandby),
      data: { state: 'ours', region: context.spec.region, version: 15, systemId: '7' },
      files: Object.fromEntries([...inputs, ...context.secretFiles].map((file) => [file.path, file])),
      config: inputs.find(({ path }) => path === configFile)?.content,
      followedEpoch: 1,
    };
    return { ...bareHost, ...(name.startsWith('db') ? site : {}), ...changes[name] };
  });
}
