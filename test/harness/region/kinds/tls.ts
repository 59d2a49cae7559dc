// A region with `tls: { issue: internal }`: built, its primary lost and rewound, its certificates renewed under writes.
import type { JsonReport } from '../verify.ts';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { RegionCase } from '../../suite/on-testbed.ts';
import { withClient } from '../../testbed/client-process.ts';
import { watchStartups } from '../../testbed/client/clear-startups.ts';
import { adminAddress, vipAddress } from '../../testbed/layout.ts';
import { expect } from '../../waiting.ts';
import { primaryOf } from '../seen.ts';
import { untilHealthy, withRegionFile, type Stage } from '../stage.ts';
import { describeReport, untilMoreRows } from '../survived.ts';
import { limitTime } from '../../suite/time-limits.ts';
import { waitForPrimary } from '../until.ts';

/** The certificate of the CA that `tls.issue: internal` creates. */
export const locateCa = ({ region }: Stage): string => join(region.folder, 'dc1-tls/ca.crt');

/** Fails with another exit code, unless the code is undefined. Returns the standard output. */
type Run = (code: number | undefined, command: string, ...more: readonly string[]) => Promise<string>;

/** Writes the region file with TLS, and removes the CA of an earlier region. */
export function withTls(stage: Stage): Stage {
  const text = stage.region.text.replace('\npostgres:\n', '\ntls: { issue: internal }\npostgres:\n');
  rmSync(join(stage.region.folder, 'dc1-tls'), { recursive: true, force: true });
  return withRegionFile(stage, 'tls.yaml', text);
}

/** Writes the region file with TLS. The returned function runs a command of cfha with it. */
function prepare(stage: Stage): Run {
  const { path } = withTls(stage).region;
  return async (code, command, ...more) => {
    const { code: found, stdout, stderr } = await stage.on('admin', [stage.cfha, command, path, ...more]);
    const said = `$ cfha ${[command, 'tls.yaml', ...more].join(' ')}\n${stdout}${stderr}`;
    expect(code === undefined || found === code, `exit code ${String(found)}, not ${String(code)}\n${said}`);
    if (!more.includes('--json')) stage.say(said.trim());
    return stdout;
  };
}

const sql = (text: string) => ['env', '-C', '/', 'runuser', '-u', 'postgres', '--', 'psql', '-XAtqc', text];

/**
 * The primary writes 1 MB of WAL that it does not send, and loses its power. The former primary can follow the new
 * primary only after a rewind.
 */
async function loseDivergedPrimary(stage: Stage, primary: string): Promise<void> {
  await stage.must(primary, ['pkill', '-STOP', '-f', 'postgres: .*[w]alsender']);
  await stage.must(primary, sql("select pg_logical_emit_message(false, 'here only', repeat('x', 1000000))"));
  await stage.testbed.power('off', primary);
  await waitForPrimary(stage, stage.otherThan(primary));
}

async function findPrimary(stage: Stage, seconds: number): Promise<string> {
  return primaryOf(await untilHealthy(stage, seconds)) ?? '';
}

/** Returns the serial number of the certificate that a node's server shows. */
async function readSerial(stage: Stage, node: string): Promise<string> {
  const program =
    'openssl s_client -starttls postgres -connect 127.0.0.1:5432 </dev/null 2>/dev/null | openssl x509 -noout -serial';
  return (await stage.must(node, ['sh', '-c', program])).trim();
}

async function operateEncryptedRegion(stage: Stage): Promise<void> {
  const run = prepare(stage);
  await run(0, 'bootstrap');
  expect((await run(0, 'bootstrap')).includes('nothing was executed'), 'a second run executes something');
  const ca = locateCa(stage);

  const primary = await findPrimary(stage, 60);
  const during = stage.client(600, { ca });
  await untilMoreRows(stage, primary, 100);
  await loseDivergedPrimary(stage, primary);
  const next = await findPrimary(stage, 300);
  await untilMoreRows(stage, next, 100);
  stage.say(describeReport(await during.stop(), []));
  stage.say(
    await stage.must(next, ['cfha', 'rejoin', primary, '--clone', '--accept-loss', '--yes'], { timeoutMs: 300_000 }),
  );
  await untilHealthy(stage, 60);

  const before = await Promise.all(stage.nodes.map((node) => readSerial(stage, node)));
  const report = await withClient(stage.client(600, { ca }), async () => {
    await untilMoreRows(stage, next, 100);
    await run(0, 'certificates', '--renew');
    await run(3, 'bootstrap', '--check');
    await run(0, 'bootstrap');
    await untilMoreRows(stage, next, 100);
  });
  const { missing, unknown, longestOwnGap } = report;
  stage.say(describeReport(report, []));
  expect(
    missing + unknown === 0,
    `failed writes during the renewal: ${String(missing)} missing, ${String(unknown)} unknown`,
  );
  expect(longestOwnGap < limitTime(1), `no write for ${longestOwnGap.toFixed(1)} s during the renewal`);
  const after = await Promise.all(stage.nodes.map((node) => readSerial(stage, node)));
  expect(
    after.every((serial, i) => serial !== '' && serial !== before[i]),
    `${after.join()} after ${before.join()}`,
  );

  await checkStatically(run);
  await run(0, 'verify', '--only', 'replication', '--yes');

  // The watch would see a connection in clear text: this one is refused.
  const clear = await stage.on('admin', [
    'psql',
    '-XAtqw',
    '-d',
    `host=${vipAddress} dbname=vmdb_production user=cloudforms sslmode=disable`,
    '-c',
    'select 1',
  ]);
  expect(clear.stderr.includes('no encryption'), `a client in clear text: ${clear.stderr}${clear.stdout}`);
}

async function encryptedRegion(stage: Stage): Promise<void> {
  const startups = await watchStartups(stage.testbed.layout, () => operateEncryptedRegion(stage));
  stage.say(
    `start-up packets: ${String(startups.encrypted.length)} encrypted, ${String(startups.clear.length)} in clear text (${startups.clear.join(', ')}); ${String(startups.lost)} lost`,
  );
  expect([...new Set(startups.clear)].join() === adminAddress && startups.lost === 0, 'start-up packets in clear text');
}

/** Both change the connection of the standbys, so PostgreSQL restarts. */
async function addedAndRemoved(stage: Stage): Promise<void> {
  const run = prepare(stage);
  const primary = await findPrimary(stage, 60);
  const refused = await run(2, 'bootstrap', '--json');
  expect(refused.includes('"RESTART_NEEDED"'), `tls is added to a running region without --restart: ${refused}`);
  await run(0, 'bootstrap', '--restart');
  await run(0, 'bootstrap', '--check');
  await withClient(stage.client(60, { ca: locateCa(stage) }), async () =>
    untilMoreRows(stage, await findPrimary(stage, 60), 50),
  );

  const { code, stdout, stderr } = await stage.bootstrap('--restart');
  expect(code === 0, `tls cannot be removed: exit code ${String(code)}\n${stdout}${stderr}`);
  expect((await stage.bootstrap('--check')).code === 0, 'drift after tls was removed');
  await withClient(stage.client(60), async () => untilMoreRows(stage, await findPrimary(stage, 60), 50));
  stage.say(`the primary was ${primary}, and is ${await findPrimary(stage, 60)}`);
}

/** The checks that connect over the network, or compare the region with its file. */
async function checkStatically(run: Run): Promise<void> {
  const { conditions } = JSON.parse(await run(undefined, 'verify', '--static', '--json')) as JsonReport;
  for (const wanted of ['replication_admitted', 'all_nodes_can_follow', 'certificate_lasts', 'no_drift']) {
    const found = conditions.find(({ name }) => name === wanted);
    expect(found?.state === 'holds', `${wanted}: ${JSON.stringify(found)}`);
  }
}

export const tlsCases: readonly RegionCase[] = [
  {
    name: 'a region with TLS survives a lost primary, renews its certificates without a gap, and sends no start-up packet in clear text',
    level: 'full',
    from: 'bare',
    play: encryptedRegion,
  },
  {
    name: 'TLS is added to a running region and removed again, with --restart only',
    level: 'full',
    play: addedAndRemoved,
  },
];
