// Simulated hosts: every command of bootstrap has its effect on their data.
import type { FileFacts } from '../../../bootstrap/look/call.ts';
import { healthRole } from '../../../lib/postgres/server/health-role.ts';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { UnitFacts } from '../../../lib/node/facts/units.ts';
import { listVirtualIps } from '../../../region/inventory/virtual-ips.ts';
import { buildRegionContext, type RegionContext } from '../../../bootstrap/context.ts';
import type { CorosyncFacts, Facts, HostFacts } from '../../../bootstrap/look/facts.ts';
import type { Command } from '../../../bootstrap/engine/goal.ts';
import { findNodeLayout } from '../../../region/inventory/node-layout.ts';
import type { SideEffects } from '../../../bootstrap/engine/goal-loop.ts';
import { regionFileSchema, type RegionSpec } from '../../../region/file/schema.ts';
import type { Survey } from '../../../bootstrap/hosts/survey.ts';
import { hashText } from '../../../lib/host/files/transfer.ts';
import type { Cluster } from '../../../lib/pacemaker/cib/state.ts';
import { parseFenceMetadata } from '../../../lib/pacemaker/fencing/metadata.ts';
import { selectDialect } from '../../../lib/pacemaker/dialect.ts';
import { emptyConfiguration, type Configuration } from '../../../lib/pacemaker/cib/configuration.ts';
import { recordedRegion } from '../../harness/region/kinds/recorded.ts';
import { edit, nodesOfSetup, withAgent, withLinkTimers, withTotem, pairs } from './pretend-pcs.ts';
import { nodeFileEffects } from './pretend-node-files.ts';
import { sourceEffects } from './pretend-sources.ts';
import { called } from './pretend-calls.ts';
import { storageEffects } from './pretend-storage.ts';

/** The recorded region, with the default profile. */
export const aFile = { ...recordedRegion, cluster: {} };

/** The same with a third node, in synchronous mode with a quorum. */
export const three = {
  nodes: [...aFile.nodes, { name: 'db3', address: '10.77.0.13' }],
  fencing: { ...aFile.fencing, hosts: { ...aFile.fencing.hosts, db3: 'dc1-db3-vm' } },
  postgres: {
    ...aFile.postgres,
    replication: { ...aFile.postgres.replication, mode: 'sync', synchronous_standbys: 1 },
  },
};

export const passwords = {
  fencing: { fencing: 'fencing-secret' } as Record<string, string>,
  replication: 'replica:tion\\secret',
  owner: 'owner-secret',
  roles: {} as Record<string, string>,
  source: 'source-secret',
  quorum: 'quorum-secret',
  poolers: 'poolers-secret',
};

/** Recorded metadata of fence agents. */
export const metadata = (agent: string) =>
  parseFenceMetadata(readFileSync(join(import.meta.dirname, `../../recordings/fence/${agent}.xml`), 'utf8'));

/** Corosync's quorum settings for nodes of which the majority continues. */
export const alone = { twoNode: false, waitForAll: false };

export const aSurvey: Survey = {
  name: 'db1',
  root: true,
  machine: 'x86_64',
  family: 'debian',
  system: 'debian 12',
  programs: [],
  servers: { 15: '/usr/lib/postgresql/15/bin' },
  serverVersions: { 15: '15.14' },
  absentServerPrograms: [],
  versions: { pacemaker: '2.1.5', corosync: '3.1.7', pcs: '0.11.5' },
  glibc: '2.36',
  machineId: 'a1',
  clockSynchronised: true,
  selinux: '',
  fips: false,
  fapolicydDenies: false,
  apparmor: [],
  watchdog: true,
  vipSupportsNodad: true,
  postgresIds: '26:26',
  locales: ['C.utf8'],
  masked: [],
  fenceAgents: { fence_vmware_soap: metadata('fence_vmware_soap') },
};

export function aSpec(changes: object = {}): RegionSpec {
  return regionFileSchema.parse({ ...aFile, ...changes });
}

export function aContext(spec = aSpec()): RegionContext {
  const executable = { path: '/dist/cfha', bytes: 11, sha256: hashText('/dist/cfha') };
  return buildRegionContext({
    spec,
    layout: findNodeLayout(spec, aSurvey, 15),
    dialect: selectDialect(aSurvey.versions),
    passwords,
    executable,
  });
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] };
type Host = Mutable<HostFacts> & { unfinished: boolean };

function bareHost({ nodes }: RegionSpec, address: string): Host {
  return {
    files: {},
    names: Object.fromEntries(nodes.map((node) => [node.name, node.name === 'db1' ? [node.address] : []])),
    addresses: [address],
    units: {
      'pcsd.service': { active: false, enabled: false },
      'postgresql.service': { active: false, enabled: true },
    },
    corosync: { name: 'debian', nodes: [{ name: 'node1', address: '127.0.0.1' }], ...alone },
    authenticated: [],
    data: { state: 'absent' },
    server: { state: 'stopped' },
    pendingRestart: [],
    unloadedFiles: [],
    firewall: false,
    vipAnswers: false,
    cluster: undefined,
    unfinished: false,
  };
}

const succeeds: Effect = () => undefined;

/** Simulated hosts. A command that would fail on real hosts fails here. */
export class PretendHosts implements SideEffects {
  readonly hosts: Record<string, Host>;
  readonly story: string[] = [];
  /** The number of commands after which the run is killed: before the next one, or in the middle of it. */
  killAfter = Infinity;
  stopAfter = Infinity;
  /** The hosts that have mounted the same WAL archive. */
  sharing: readonly string[] = ['db1', 'db2', 'db3'];
  mayRestart = false;
  private clock = 0;
  private edited: Mutable<Configuration> = { ...emptyConfiguration };
  private former: Configuration = emptyConfiguration;
  private configuration: Configuration = emptyConfiguration;
  private readonly context: RegionContext;

  constructor(context: RegionContext) {
    this.context = context;
    this.hosts = Object.fromEntries(
      context.spec.nodes.map(({ name, address }) => [name, bareHost(context.spec, address)]),
    );
  }

  get facts(): Facts {
    const running = Object.values(this.hosts).every((host) => host.units['pacemaker.service']?.active === true);
    const configured = this.configuration.resources['postgresql'] !== undefined;
    const status = clusterStatus(configured, this.context.spec);
    const seen = Object.entries(this.hosts).map(([name, { unfinished: _, ...host }]): [string, HostFacts] => {
      if (!running) return [name, structuredClone(host)];
      const cluster = { status, configuration: this.configuration };
      return [name, structuredClone({ ...host, cluster, ...(configured ? this.managed(name) : {}) })];
    });
    return { hosts: Object.fromEntries(seen) };
  }

  private managed(name: string): Pick<HostFacts, 'server' | 'addresses' | 'vipAnswers'> {
    const { verifiers, spec } = this.context;
    const { replication, database } = spec.postgres;
    const roles = { ...verifiers, [healthRole]: '' };
    const attributes = { [replication.user]: ['login', 'replication'], [database.owner]: ['login'] };
    const primary = {
      state: 'primary',
      roles,
      attributes,
      databases: { [database.name]: database.owner },
      locales: {},
    } as const;
    const first = name === 'db1';
    return {
      server: first ? primary : { state: 'standby' },
      addresses: [
        ...(this.hosts[name]?.addresses ?? []),
        ...(first ? listVirtualIps(spec).map(({ address }) => address) : []),
      ],
      vipAnswers: true,
    };
  }

  /** A host, to be changed. */
  host(name: string): Host {
    const host = this.hosts[name];
    if (host === undefined) throw new Error(`no ${name}`);
    return host;
  }

  /** An administrator edits a file. */
  change(name: string, path: string): void {
    const host = this.host(name);
    const file = host.files[path];
    if (file === undefined) throw new Error(`${name} has no ${path}`);
    host.files = { ...host.files, [path]: { ...file, sha256: hashText('edited') } };
  }

  /** An administrator adds a line to pg_hba.conf. */
  addAccess(name: string, line: string): void {
    const host = this.host(name);
    host.access = `${host.access ?? ''}${line}`;
  }

  /** The region looks as if an administrator had built it with upstream's agent. */
  forgetRegion(): void {
    this.configuration = withAgent(this.configuration, 'ocf:heartbeat:pgsql');
    for (const host of Object.values(this.hosts)) {
      host.data = { state: 'foreign', version: 15, was: 'running' };
      host.files = {};
      host.access = 'local all all peer\nhost reports reader 10.9.0.0/24 md5\n';
    }
    this.story.length = 0;
  }

  /** An administrator changes Pacemaker's configuration. */
  configure(changes: Partial<Configuration>): void {
    this.configuration = { ...this.configuration, ...changes };
  }

  collectFacts = () => Promise.resolve({ facts: this.facts });
  wait = (seconds: number) => Promise.resolve(void (this.clock += seconds));
  seconds = () => this.clock;
  shouldStop = () => this.story.length >= this.stopAfter;
  report = () => undefined;
  clusterStatus = () => Promise.resolve('');
  act = (command: Command) => {
    if (this.story.length >= this.killAfter) throw new Error('killed');
    this.story.push(`${command.on}: ${command.summary}`);
    const failed = this.does(command);
    return Promise.resolve(failed === undefined ? undefined : { failed });
  };

  private does({ on, run, input }: Command): string | undefined {
    const host = this.hosts[on];
    const { program, args } = called(run);
    const effect = (this.effects as Readonly<Record<string, Effect | undefined>>)[program];
    if (host === undefined || effect === undefined) return `${on}: ${program}: not found`;
    return effect({ host, args, sent: input ?? '' });
  }

  private readonly effects = {
    put: ({ host, args: [path = '', mode = '', owner = ''], sent }) => {
      const inside = path.startsWith(this.context.layout.building);
      if (inside && !host.unfinished) return 'no such directory';
      const place = path.replace(this.context.layout.building, this.context.layout.data);
      const file: FileFacts = { sha256: hashText(sent), mode, owner };
      // With the mark, data that are taken over belong to the region.
      if (path.endsWith('/cfha.conf') && host.data.state === 'foreign') host.data = ourData(this.context.spec);
      host.files = { ...host.files, [place]: file };
      host.access = accessAfter(host, place, sent);
      return undefined;
    },
    'check-unchanged': ({ host: { access }, sent }) =>
      access === undefined || sent.includes(hashText(access)) ? undefined : 'changed',
    'test-configuration': () => undefined,
    'write-first-cib': ({ host }) =>
      host.corosync === undefined ? 'pcs cluster setup would remove the CIB' : undefined,
    ...nodeFileEffects,
    systemctl: ({ host, args: [verb = '', ...words] }) => {
      const units = words.filter((word) => !word.startsWith('-'));
      for (const unit of units) this.unit(host, unit, words.includes('--now') ? `${verb} --now` : verb);
      return undefined;
    },
    'link-options': ({ host, sent }) => void (host.corosync &&= withLinkTimers(host.corosync, sent)),
    debian: ({ host }) => void (host.corosync = undefined),
    ...storageEffects,
    cfha: ({ host, args }) => {
      if (args[0] === 'restart') return void (host.pendingRestart = []);
      if (args[0] === 'migrate') return this.migrate(args.includes('--back'));
      if (args.join(' ') !== 'wal init' || host.data.state !== 'ours') return 'no control file';
      const mark = { systemId: host.data.systemId, id: 'abc' };
      for (const one of this.sharing.map((name) => this.hosts[name])) if (one !== undefined) one.archive = mark;
      return undefined;
    },
    env: () => void (this.edited = withAgent(this.edited, 'ocf:custom:cfpgsql')),
    install: succeeds,
    'check-release': succeeds,
    crm_attribute: succeeds,
    'corosync-cfgtool': succeeds,
    rm: ({ host, args }) => void Reflect.deleteProperty(host.files, args.at(-1) ?? ''),
    'prepare-directory': ({ host }) => void (host.unfinished = false),
    initdb: ({ host }) => (host.unfinished ? 'directory is not empty' : void (host.unfinished = true)),
    'copy-old': ({ host }) => (host.unfinished ? 'directory is not empty' : void (host.unfinished = true)),
    ...sourceEffects,
    'adapt-data': ({ host }) => (host.unfinished || host.data.state === 'foreign' ? undefined : 'no such directory'),
    'include-settings': ({ host }) => (host.unfinished || host.data.state === 'foreign' ? undefined : 'no such file'),
    start: ({ host, args: [, data] }) => {
      if (data === this.context.layout.building) return host.unfinished ? undefined : 'no such directory';
      // With a private socket; the same goal stops it.
      if (host.data.state === 'foreign') return undefined;
      return host.server.state === 'stopped'
        ? void (host.server = { state: 'primary', roles: {}, attributes: {}, databases: {}, locales: {} })
        : 'it runs already';
    },
    psql: ({ sent }) => (/CREATE DATABASE|ALTER ROLE/.test(sent) ? undefined : 'nothing to do'),
    pg_ctl: ({ host, args }) => {
      if (args.at(-1) === 'reload') host.unloadedFiles = [];
      if (args.at(-1) === 'stop' && args.includes(this.context.layout.data)) host.server = { state: 'stopped' };
    },
    'name-directory': ({ host }) => {
      if (!host.unfinished || host.data.state === 'ours') return 'cannot rename';
      host.unfinished = false;
      host.data = ourData(this.context.spec);
      return undefined;
    },
    'discard-backup': succeeds,
    'test-files': succeeds,
    'base-backup': ({ host }) => {
      const first = this.hosts['db1'];
      if (first?.server.state !== 'primary') return 'connection refused';
      host.unfinished = true;
      host.files = { ...first.files, ...host.files };
      host.access = first.access;
      return undefined;
    },
    chpasswd: ({ sent }) => (sent.startsWith('hacluster:') ? undefined : 'another user'),
    usermod: ({ args }) => (args.includes('hacluster') ? undefined : 'another user'),
    cp: () => void (this.edited = this.configuration),
    pcs: ({ host, args, sent }) => this.pcs(host, args, sent),
  } satisfies Record<string, Effect>;

  private migrate(back: boolean): undefined {
    if (!back) this.former = this.configuration;
    this.configuration = back ? this.former : this.edited;
  }

  private units(start: boolean): undefined {
    for (const one of Object.values(this.hosts)) {
      for (const unit of ['corosync.service', 'pacemaker.service']) {
        const before = one.units[unit] ?? { active: false, enabled: false };
        one.units = { ...one.units, [unit]: start ? { ...before, active: true } : { ...before, enabled: true } };
      }
    }
  }

  private quorumDevice(host: Host, args: readonly string[]): string | undefined {
    if (args.includes('setup_local_qnetd_certs')) return undefined;
    if (args.includes('heuristics'))
      return this.corosync((before) => ({ ...before, heuristics: { ...before.heuristics, ...pairs(args) } }));
    const { host: at = '', algorithm = '', ...options } = pairs(args);
    if (!host.authenticated.includes(at)) return 'not authenticated';
    for (const one of Object.values(this.hosts))
      one.units = { ...one.units, 'corosync-qdevice.service': { active: true, enabled: true } };
    const given = Object.entries(options).filter(([name]) => name.endsWith('timeout'));
    const timeouts = given.length === 0 ? {} : { deviceTimeouts: Object.fromEntries(given) };
    return this.corosync((before) => ({ ...before, ...alone, ...timeouts, device: { host: at, algorithm } }));
  }

  private corosync(change: (before: CorosyncFacts) => CorosyncFacts): undefined {
    for (const one of Object.values(this.hosts))
      one.corosync = change(one.corosync ?? { name: '', nodes: [], ...alone });
  }

  private unit(host: Host, unit: string, verb: string): void {
    const { active, enabled } = host.units[unit] ?? { active: false, enabled: false };
    const verbs: Readonly<Record<string, UnitFacts>> = {
      restart: { active: true, enabled },
      'reload-or-restart': { active: true, enabled },
      enable: { active, enabled: true },
      'enable --now': { active: true, enabled: true },
      disable: { active, enabled: false },
    };
    host.units = { ...host.units, [unit]: verbs[verb] ?? { active, enabled } };
    if (verb.endsWith('restart')) this.inForce(host, unit);
  }

  /** The effect of starting one of our units. */
  private inForce(host: Host, unit: string): void {
    host.firewall ||= unit === 'cfha-firewall.service';
    if (unit === 'cfha-routes.service') host.routes = this.context.spec.nodes.flatMap(({ routes }) => routes);
  }

  private pcs(host: Host, args: readonly string[], sent: string): string | undefined {
    switch (args.slice(0, 2).join(' ')) {
      case 'host auth':
        if (sent === '') return 'no password';
        return void (host.authenticated = [
          ...new Set([...host.authenticated, ...args.slice(4).filter((_, i) => i % 2 === 0)]),
        ]);
      case 'cluster setup':
        if (host.authenticated.length === 0) return 'not authenticated';
        return this.corosync(() => {
          const nodes = nodesOfSetup(args.slice(3));
          const made = { name: args[2] ?? '', nodes, twoNode: nodes.length === 2, waitForAll: nodes.length === 2 };
          return withTotem(made, args);
        });
      case 'cluster config':
        return this.corosync((before) => withTotem(before, args));
      case 'cluster link':
        return this.corosync((before) => ({
          ...before,
          nodes: before.nodes.map((node) => ({ ...node, second: pairs(args)[node.name] ?? '' })),
        }));
      case 'quorum device':
        return this.quorumDevice(host, args);
      case 'cluster start':
      case 'cluster enable':
        return host.corosync === undefined ? 'no cluster' : this.units(args.includes('start'));
      case 'cluster cib':
        return undefined;
      case 'cluster cib-push':
        return void (this.configuration = this.edited);
      default:
        return args[0] === '-f' ? void (this.edited = edit(this.edited, args.slice(2))) : `unknown: ${args.join(' ')}`;
    }
  }
}

const accessAfter = ({ access }: Host, path: string, sent: string): string | undefined =>
  path.endsWith('/pg_hba.conf') ? sent : access;

const ourData = (spec: RegionSpec) => ({ state: 'ours', region: spec.region, version: 15, systemId: '7001' }) as const;

type Effect = (call: { host: Host; args: readonly string[]; sent: string }) => string | undefined;

/** A cluster of all nodes, with db1's instance promoted if there is one. */
export function clusterStatus(configured: boolean, spec = aSpec()): Cluster {
  const quorum = spec.postgres.replication.synchronous_standbys !== undefined;
  const follows = quorum ? (['HS:sync', 'STREAMING|QUORUM'] as const) : (['HS:async', 'STREAMING|ASYNC'] as const);
  const node = (name: string, role: 'Promoted' | 'Unpromoted', [status, data]: readonly [string, string]) => ({
    name,
    online: true,
    inMembership: true,
    expected: 'member' as const,
    role: configured ? role : undefined,
    attributes: {
      reboot: configured ? { 'postgresql-status': status } : {},
      forever: configured ? { 'postgresql-data-status': data } : {},
    },
  });
  const nodes = spec.nodes.map(({ name }) =>
    name === 'db1' ? node(name, 'Promoted', ['PRI', 'LATEST']) : node(name, 'Unpromoted', follows),
  );
  return { quorate: true, fencing: true, nodes: Object.fromEntries(nodes.map((each) => [each.name, each])) };
}
