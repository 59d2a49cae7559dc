// cfha serve --install and --uninstall: the systemd units of the endpoint and of its recorders.
import { hostname } from 'node:os';
import { basename } from 'node:path';
import type { Proposal } from '../../lib/command/change.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { deleteFile, isExecutableFile, isMissing } from '../../lib/host/files/disk.ts';
import { findUser, getOwnIdentity } from '../../lib/host/identity.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { findOwnExecutable } from '../../lib/host/processes/own-executable.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import { installUnits } from '../../lib/host/system-files/installation.ts';
import type { SystemFile } from '../../lib/host/system-files/readers.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { deliveryFailureFile, monitoringFile, statusRecordFile } from '../../lib/pacemaker/status-record.ts';
import { siteOutbox, siteRecordFile } from '../../lib/pair/site-record.ts';
import { healthHbaLine, healthRole, testWriteFunction } from '../../lib/postgres/server/health-role.ts';
import { buildConnectionTarget, printTlsProblem, type ServeOptions } from './command.ts';
import { buildSiteStatusUnit, siteStatusUnitFile } from './site-recorder.ts';
import { buildServeUnit, buildStatusUnit, serveUnitFile, statusUnitFile } from './systemd-unit.ts';
import { listTlsOptions, readTlsIdentity, type TlsFiles } from './tls-files.ts';
import { runChecked } from '../../lib/host/processes/checked.ts';
import type { SessionFailure } from '../../lib/postgres/client/failure.ts';
import { query } from '../../lib/postgres/client/session.ts';

/**
 * `isSite`: true if this host is one side of a pair of sites (`cfha sites`), which gets the unit
 * cfha-site-status.service.
 */
type InstallOptions = ServeOptions & { readonly isSite: boolean; readonly isSingleServer?: boolean };

/** A host counts as a cluster node if Pacemaker's cibadmin is installed, unless it is a site of one server. */
const cibadminFile = '/usr/sbin/cibadmin';

const newUserOptions = ['--system', '--user-group', '--no-create-home', '--home-dir=/', '--shell=/usr/sbin/nologin'];

export async function proposeInstallation(options: InstallOptions, output: Output): Promise<Proposal> {
  const executable = findOwnExecutable();
  const exec = createSpawnExec();
  if (executable === undefined || getOwnIdentity().uid !== 0)
    return { refused: '--install needs root and the installed executable', todo: 'sudo cfha serve --install' };
  const lacksUser = options.user === '' && (await findUser(healthRole, exec)) === undefined;
  const user = options.user || healthRole;
  const refusal = await findRefusal(user, options, lacksUser);
  if (refusal !== undefined) return refusal;
  const paths = buildUnitFiles(executable, { ...options, user }).map(({ path }) => path);
  const units = paths.map((path) => basename(path));
  return {
    plan: [
      ...(lacksUser ? [`create the system user ${healthRole}`] : []),
      `write ${paths.join(', ')}`,
      `enable and restart ${units.join(' and ')}; the endpoint listens on port ${options.port}`,
    ],
    run: async (report) => {
      if (lacksUser) await runChecked(exec, ['useradd', ...newUserOptions, healthRole]);
      const lacking = lacksUser ? await findRoleProblem(user, options) : undefined;
      if (lacking !== undefined) {
        output.err(`cfha: ${lacking}\nOnly the system user was created. To do: ${roleRemedy}\n`);
        return 2;
      }
      const problem = await findTlsProblem(options, user);
      if (problem !== undefined) return printTlsProblem(problem, user, output);
      const files = buildUnitFiles(executable, { ...options, user });
      await installUnits({ files, enable: units, restart: units }, exec);
      const url = `${options.tlsCert === '' ? 'http://localhost' : `https://${hostname()}`}:${options.port}`;
      report(
        'end',
        { code: 0, units },
        `Started ${units.join(' and ')}. To test the endpoint: curl ${url}/primary. The status page is ${url}/ui`,
      );
      return 0;
    },
  };
}

async function findRefusal(user: string, options: ServeOptions, lacksUser: boolean): Promise<Proposal | undefined> {
  const unfit = lacksUser ? undefined : await findRoleProblem(user, options);
  if (unfit !== undefined) return { refused: unfit, todo: roleRemedy };
  const refused = await findTlsProblem(options, user);
  return refused === undefined ? undefined : { refused, todo: `specify PEM files that the user ${user} can read` };
}

const roleRemedy = `on the primary, run cfha serve --sql | psql -d postgres; add "${healthHbaLine}" to each pg_hba.conf, and reload; then run cfha serve --install without --user`;

const roleSql = `select current_setting('is_superuser') = 'on' as "isSuperuser", current_user <> '${healthRole}'
 or coalesce(has_function_privilege(to_regprocedure('${testWriteFunction}'), 'execute'), false) as "isReady"`;

/** A server that does not run cannot be asked. The endpoint reports that, and later any problem of the login. */
async function findRoleProblem(name: string, options: ServeOptions): Promise<string | undefined> {
  if (name === 'postgres') return describeSuperuser(name);
  const user = await findUser(name, createSpawnExec());
  if (user === undefined) return `the user ${name} does not exist on this host`;
  const target = { ...buildConnectionTarget(name, user, options), timeoutMs: 3000 };
  const [answer] = await query(target, (rows) => (rows.length === 0 ? roleSql : undefined));
  if (answer === undefined || 'failure' in answer) return describeLoginFailure(name, answer?.failure);
  return describeUnfitRole(name, answer.rows[0]);
}

const describeSuperuser = (name: string): string => `${name} is a superuser, and other hosts reach the endpoint`;

function describeUnfitRole(name: string, role: Readonly<Record<string, unknown>> = {}): string | undefined {
  if (role['isSuperuser'] === true) return describeSuperuser(name);
  return role['isReady'] === true ? undefined : `the role ${name} is not allowed to call ${testWriteFunction}`;
}

function describeLoginFailure(name: string, failure: SessionFailure | undefined): string | undefined {
  const isRejected = failure?.kind === 'refused' || failure?.lockout !== undefined;
  return isRejected ? `the role ${name} cannot log in: ${failure.message}` : undefined;
}

/**
 * Returns why the unit could not use the TLS files when it runs as the user `name`. Root stands in for a user that does
 * not exist yet.
 */
async function findTlsProblem(files: TlsFiles, name: string): Promise<string | undefined> {
  const hidden = listTlsOptions(files).find(([, path]) => /^\/(home|root)\//.test(path));
  if (hidden !== undefined) return `${hidden.join(' ')} is in a home directory, which the systemd unit cannot access`;
  const user = await findUser(name, createSpawnExec());
  const read = user === undefined ? readTlsIdentity(files) : asServiceUser(user, () => readTlsIdentity(files));
  return 'problem' in read ? read.problem : undefined;
}

function buildUnitFiles(executable: string, options: InstallOptions): readonly SystemFile[] {
  const { user, address, port, socket, serverPort, database, allow } = options;
  const argv = [
    [executable, 'serve', '--port', `${port}`, '--user', user],
    address === '' ? [] : ['--address', address],
    ['--socket', socket, '--server-port', `${serverPort}`, '--database', database],
    allow === '' ? [] : ['--allow', allow],
    ...listTlsOptions(options),
  ].flat();
  return [
    { path: serveUnitFile, text: buildServeUnit({ user, argv }) },
    ...(options.isSingleServer !== true && isExecutableFile(cibadminFile)
      ? [{ path: statusUnitFile, text: buildStatusUnit(executable) }]
      : []),
    ...(options.isSite ? [{ path: siteStatusUnitFile, text: buildSiteStatusUnit(executable) }] : []),
  ];
}

export function proposeRemoval(): Proposal {
  const unitFiles = [serveUnitFile, statusUnitFile, siteStatusUnitFile].filter((file) => !isMissing(file));
  if (unitFiles.length === 0) return { refused: `${serveUnitFile} is not installed`, code: 1 };
  const units = unitFiles.map((file) => basename(file));
  const files = [
    monitoringFile,
    statusRecordFile,
    siteRecordFile,
    deliveryFailureFile,
    siteOutbox.failureFile,
    ...unitFiles,
  ];
  return {
    plan: [`stop and disable ${units.join(' and ')}`, `remove ${files.filter((file) => !isMissing(file)).join(', ')}`],
    run: async (report) => {
      await runSystemctl('disable', '--now', ...units);
      files.forEach(deleteFile);
      await runSystemctl('daemon-reload');
      report('end', { code: 0, units }, `${units.join(' and ')} removed`);
      return 0;
    },
  };
}

async function runSystemctl(...words: readonly string[]): Promise<void> {
  const { code, stderr, failure } = await createSpawnExec()({ argv: ['systemctl', ...words], timeoutMs: 60_000 });
  if (code !== 0) throw new OperationalError(`systemctl ${words.join(' ')}: ${failure ?? stderr.trim()}`);
}
