// A server of a region with `tls: { issue: internal }`: who gets in, what standbys and agents do, and a renewed
// certificate.
import { appendFileSync, chownSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { createConnection } from 'node:net';
import { join } from 'node:path';
import { asServiceUserArgv, startServerArgv } from '../../../bootstrap/server/commands.ts';
import { issueCertificates } from '../../../region/certificates/authority.ts';
import { buildRegionContext, type RegionContext } from '../../../bootstrap/context.ts';
import { buildDesiredConfiguration } from '../../../bootstrap/cluster/cib/desired-configuration.ts';
import type { Goal } from '../../../bootstrap/engine/goal.ts';
import { buildAccessWrittenGoal } from '../../../bootstrap/server/access-goal.ts';
import { buildInstanceInitialisedGoal } from '../../../bootstrap/database/instance-goal.ts';
import { buildStandbysClonedGoal } from '../../../bootstrap/database/standby-goals.ts';
import { buildCertificatesInstalledGoals, buildSettingsWrittenGoal } from '../../../bootstrap/server/goals.ts';
import { listClearTextFindings } from '../../../bootstrap/preflight/findings/access.ts';
import { waitForSocketEvent, upgradeToTls } from '../../../lib/postgres/client/tls-upgrade.ts';
import { probeWithStartupMessage } from '../../../lib/postgres/client/ssl-probe.ts';
import { formatCertificateSql } from '../../../status/collect/server/certificate.ts';
import { openDrillSession } from '../../../verify/client/session.ts';
import { asSuperuser, contextOf, drift, look, must, reach, type Server } from '../../harness/bootstrap/server.ts';
import type { Case } from '../../harness/suite/case.ts';

function expectEqual(found: unknown, wanted: unknown, what: string): void {
  const [a, b] = [JSON.stringify(found), JSON.stringify(wanted)];
  if (a !== b) throw new Error(`${what}: ${a}, not ${b}`);
}

/** The first node is this host, which connects to itself from 127.0.0.1. */
async function encrypted(server: Server, renew = false): Promise<RegionContext> {
  const plain = contextOf(server);
  const nodes = plain.spec.nodes.map((node, i) => (i === 0 ? { ...node, address: '127.0.0.1' } : node));
  const spec = { ...plain.spec, nodes, tls: { issue: 'internal' as const } };
  const [first = plain.layout.first] = nodes;
  const passfile = join(server.root, '.cfha/replication.pgpass');
  const issued = await issueCertificates(spec, server.root, renew);
  if ('failed' in issued) throw new Error(issued.failed);
  const layout = { ...plain.layout, first, home: server.root, passfile };
  return buildRegionContext({ ...plain, spec, layout, certificates: issued.certificates });
}

const goalsOf = (context: RegionContext): readonly Goal[] => [
  ...buildCertificatesInstalledGoals(context).map(here),
  ...[buildInstanceInitialisedGoal, buildSettingsWrittenGoal, buildAccessWrittenGoal].map((goal) =>
    here(goal(context)),
  ),
];

/** The second node has no server here. */
const here = (goal: Goal): Goal => ({
  ...goal,
  lacks: (facts) => goal.lacks(facts).filter((what) => !what.startsWith('db2: ')),
  commands: (facts) => goal.commands(facts).filter(({ on }) => on === 'db1'),
});

export async function createEncrypted(server: Server): Promise<RegionContext> {
  const context = await encrypted(server);
  await reach(context, goalsOf(context));
  const { uid, gid } = statSync(server.root);
  mkdirSync(join(server.root, '.cfha'), { recursive: true });
  for (const { path, content } of context.secretFiles.filter((file) => file.path === context.layout.passfile)) {
    writeFileSync(path, content, { mode: 0o600 });
    chownSync(path, uid, gid);
  }
  await must(startServerArgv(context, context.layout.data, [`unix_socket_directories=${server.root}`]));
  return context;
}

/**
 * Runs a command of the replication protocol with these options, as the agent's standby connects. Returns the system
 * identifier.
 */
function replicate({ layout, spec }: RegionContext, options: string): Promise<string> {
  const target = `port=${String(spec.postgres.port)} user=replicator replication=true passfile=${layout.passfile} ${options}`;
  return must(asServiceUserArgv(`${layout.bindir}/psql`, '-XAtqw', '-d', target, '-c', 'IDENTIFY_SYSTEM'));
}

/** Returns the error of a connection, or an empty text. */
const refusal = (session: Promise<unknown>): Promise<string> => session.then(() => '', String);

async function admitsEncrypted(server: Server): Promise<void> {
  const context = await createEncrypted(server);
  const database = buildDesiredConfiguration(context.spec, context.layout).resources.find(
    ({ id }) => id === 'postgresql',
  );
  const options = database?.attributes['primary_conninfo_opt'] ?? '';
  const plain = await refusal(replicate(context, 'host=127.0.0.100 sslmode=disable'));
  expectEqual(
    /no pg_hba.conf entry for replication .*(no encryption|SSL off)/.test(plain),
    true,
    `clear text: ${plain}`,
  );
  expectEqual((await replicate(context, `host=127.0.0.100 ${options}`)).includes('|1|'), true, 'a standby');
  const other = await refusal(replicate(context, `host=127.0.0.13 ${options}`));
  expectEqual(/does not match host name "127.0.0.13"/.test(other), true, `another address: ${other}`);
  const copy = buildStandbysClonedGoal(context)
    .commands(await look(context))
    .filter(({ summary }) => /empty directory|take a base backup/.test(summary));
  expectEqual(copy.length, 2, 'commands of a base backup');
  for (const { run, input } of copy) await must(run, input);
  expectEqual(statSync(join(context.layout.building, 'PG_VERSION')).isFile(), true, 'a base backup');
  const { port } = context.spec.postgres;
  expectEqual(
    await probeWithStartupMessage({ host: '127.0.0.1', port, user: 'stranger', encrypted: true }, 5000),
    '28000',
    'probe',
  );
  const client = {
    host: '127.0.0.100',
    port,
    user: 'cloudforms',
    database: 'vmdb_production',
    password: 'owner-secret',
  };
  expectEqual(/no encryption|SSL off/.test(await refusal(openDrillSession(client))), true, 'a client in clear text');
  const { ca } = caOf(context);
  expectEqual(
    await refusal(openDrillSession({ ...client, ca }).then((session) => session.end())),
    '',
    'a client of cfha verify',
  );
  expectEqual(
    (await refusal(openDrillSession({ ...client, host: '127.0.0.13', ca }))).includes('IP: 127.0.0.13'),
    true,
    'another server',
  );
  const added = [
    'host all all 10.0.0.0/8',
    'host all all 127.0.0.1/32',
    'hostssl all all 10.0.0.0/8',
    'host reports all 10.0.0.0/8',
  ];
  appendFileSync(context.accessFile.path, added.map((line) => `${line} scram-sha-256\n`).join(''));
  const reported = listClearTextFindings(context, await look(context)).map((one) => 'rule' in one && one.rule);
  expectEqual(reported, ['host all all 10.0.0.0/8 scram-sha-256'], 'lines that bypass TLS');
}

const caOf = ({ certificateFiles }: RegionContext) => ({
  ca: certificateFiles['db1']?.[0]?.content ?? '',
});

async function servedSerial({ spec }: RegionContext): Promise<string | undefined> {
  const socket = createConnection({ host: '127.0.0.1', port: spec.postgres.port });
  await waitForSocketEvent(socket, 'connect');
  const secure = await upgradeToTls(socket);
  const serial = secure?.getPeerX509Certificate()?.serialNumber;
  socket.destroy();
  return serial;
}

async function renews(server: Server): Promise<void> {
  const context = await createEncrypted(server);
  const { port } = context.spec.postgres;
  const client = {
    host: '127.0.0.100',
    port,
    user: 'cloudforms',
    database: 'vmdb_production',
    password: 'owner-secret',
  };
  const session = await openDrillSession({ ...client, ...caOf(context) });
  const before = await servedSerial(context);
  expectEqual(await reach(await encrypted(server), goalsOf(context)), [], 'a second run');

  const renewed = await encrypted(server, true);
  const path = `${server.root}/.cfha/server.pem`;
  expectEqual(await drift(renewed, goalsOf(renewed)), [`db1: ${path} is missing or differs`], 'drift');
  const done = await reach(renewed, goalsOf(renewed));
  expectEqual(done, [`write ${path}, the node’s certificate and its key`, 'reload PostgreSQL'], 'commands');
  expectEqual(await drift(renewed, goalsOf(renewed)), [], 'after the run');
  expectEqual((await servedSerial(context)) === before, false, 'the former certificate is served');
  const { certificate } = JSON.parse(
    await asSuperuser(server, `select row_to_json(r) from (${formatCertificateSql()}) r`),
  ) as { certificate?: string };
  expectEqual(
    (renewed.certificateFiles['db1']?.[1]?.content ?? '').includes(certificate ?? 'none'),
    true,
    'the certificate that cfha status reads',
  );
  expectEqual((await session.query('SELECT 1 AS one'))[0], { one: 1 }, 'a session from before');
  session.end();
  const next = await openDrillSession({ ...client, ...caOf(context) });
  next.end();
}

export const tlsTests: readonly Case<Server>[] = [
  {
    name: 'with TLS, clients, standbys and base backups get in encrypted alone, and verify the server',
    level: 'full',
    play: admitsEncrypted,
  },
  { name: 'a renewed certificate is loaded by a reload, and sessions continue', level: 'full', play: renews },
];
