// The node call that collects a node's facts in one round trip, all at the same time. It changes nothing.
import { z } from 'zod';
import { exists } from '../../../lib/host/files/disk.ts';
import { findUser } from '../../../lib/host/identity.ts';
import { canConnect } from '../../../lib/host/network/port-probe.ts';
import { callWith, defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { automaticUpdatesSchema, readAutomaticUpdates } from '../../../node/facts/automatic-updates.ts';
import { findUnitStarters, readBootStarters, showServices, starterSchema } from '../../../node/facts/starters.ts';
import { clusterSoftwareSchema, readClusterSoftware } from './cluster-software.ts';
import { instanceCall, instanceFactsSchema, instanceSchema, readCertificate } from './instance.ts';
import type { Instance, InstanceAnswer } from './instance.ts';
import {
  isJournalVolatile,
  listExclusiveNetworks,
  operatingSystemSchema,
  readOperatingSystem,
} from './operating-system.ts';
import { readPoolerObstacles } from './poolers.ts';
import { powerQuerySchema, readPowerStates } from './power-states.ts';
import {
  awaitAll,
  connectionTestSchema,
  connectSeconds,
  listOf,
  readOutput,
  reportTest,
  textsSchema,
  valuesSchema,
} from './programs.ts';
import { collationDifferenceSchema } from './server.ts';
import { tablespaceSchema } from './tablespaces.ts';

const requestSchema = z.object({
  instance: instanceSchema,
  resource: z.string(),
  agent: z.string(),
  tmpdir: z.string(),
  nodes: textsSchema,
  powerQueries: listOf(powerQuerySchema),
});

export type NodeRequest = z.infer<typeof requestSchema>;

const platformSchema = automaticUpdatesSchema.extend({
  /** The versions of the collation libraries `glibc` and `ICU`. */
  libraries: valuesSchema,
  collations: listOf(collationDifferenceSchema),
  /** The state of the primary's tablespace directories on this node. */
  tablespaces: listOf(tablespaceSchema),
  /** The systemd units, Debian clusters and cron jobs that start PostgreSQL without Pacemaker. */
  starters: listOf(starterSchema),
  isJournalVolatile: z.boolean().optional(),
  /** The .network files in use with which systemd-networkd removes the addresses and routes of other programs. */
  exclusiveNetworks: textsSchema.optional(),
});

const answerSchema = z.object({
  ...clusterSoftwareSchema.shape,
  ...operatingSystemSchema.shape,
  ...instanceFactsSchema.shape,
  platform: platformSchema,
  /** True if PGSQL.lock exists on the node. */
  lock: z.boolean(),
  /** TCP to PostgreSQL on each other node. */
  ports: listOf(connectionTestSchema),
  /** The queries of the power states. */
  fencing: listOf(connectionTestSchema),
  /** Why the poolers cannot be paused from this node; undefined without poolers. */
  poolerObstacles: textsSchema.optional(),
  /** The output of the installed `cfha status --json`. */
  statusJson: z.string(),
});

export type NodeAnswer = z.infer<typeof answerSchema>;

export const nodeFactsCall = defineNodeCall({
  name: 'verify-node',
  request: requestSchema,
  answer: answerSchema,
  run: (request, { exec }) => readNode(exec, request),
});

/** The time for the service user's call: for the test of the configuration, or for the queries of a slow server. */
export const instanceSeconds = 150;

const withoutUser = ({ user }: Instance): InstanceAnswer => ({
  version: '',
  configuration: { state: 'untested', because: `the user ${user} does not exist` },
  walOnRoot: false,
  logins: [],
  environmentFiles: [],
  certificates: [],
  disks: [],
  collations: [],
  debianClusters: [],
});

async function readNode(exec: Exec, request: NodeRequest): Promise<NodeAnswer> {
  const { instance, nodes } = request;
  const user = await findUser(instance.user, exec);
  const found = await awaitAll({
    status: exec({ argv: ['cfha', 'status', '--json', request.resource], timeoutMs: 30_000 }),
    fencing: readPowerStates(exec, request.powerQueries),
    ofUser: user && callWith(exec, instanceCall, instance, { user: user.name, seconds: instanceSeconds }),
    software: readClusterSoftware(exec, request.agent),
    system: readOperatingSystem(exec, nodes, user),
    ports: Promise.all(instance.peers.map((host) => testPort(host, instance.port))),
    poolerObstacles: readPoolerObstacles(),
    glibc: readOutput(exec, 'getconf', 'GNU_LIBC_VERSION'),
    services: showServices(exec),
    updates: readAutomaticUpdates(exec),
    exclusiveNetworks: listExclusiveNetworks(exec),
  });
  const { version, icu, collations, debianClusters, ...ofUser } = found.ofUser ?? withoutUser(instance);
  const [, glibc] = found.glibc.split(' ');
  return {
    ...found.software,
    ...found.system,
    ...ofUser,
    versions: { ...found.software.versions, postgres: version },
    certificates: [...readCertificate('/var/lib/pcsd/pcsd.crt'), ...ofUser.certificates],
    lock: exists(`${request.tmpdir}/PGSQL.lock`),
    ports: found.ports,
    fencing: found.fencing,
    poolerObstacles: found.poolerObstacles,
    statusJson: found.status.stdout,
    platform: {
      ...found.updates,
      libraries: { ...(glibc !== undefined && { glibc }), ...(icu !== undefined && { ICU: icu }) },
      collations,
      tablespaces: [],
      starters: [...findUnitStarters(found.services, debianClusters), ...readBootStarters()],
      isJournalVolatile: isJournalVolatile(),
      exclusiveNetworks: found.exclusiveNetworks,
    },
  };
}

async function testPort(host: string, port: number) {
  const isValid = Number.isInteger(port) && port > 0 && port < 65_536;
  const isOpen = isValid && (await canConnect({ host, port }, connectSeconds * 1000));
  return reportTest(host, isOpen ? undefined : `no connection to TCP port ${port}`);
}
