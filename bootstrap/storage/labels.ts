// Reads and sets the SELinux types of PostgreSQL's directories and port, on a node.
import { dirname } from 'node:path';
import * as z from 'zod';
import { isRootControlledPath } from '../../lib/host/files/as-owner.ts';
import { exists, listDirectory } from '../../lib/host/files/disk.ts';
import { requireUser, execAs } from '../../lib/host/identity.ts';
import { defineNodeCall } from '../../lib/host/node-calls/call.ts';
import { OperationalError, type Argv, type Exec } from '../../lib/host/processes/exec.ts';
import { selinuxTypes } from '../../lib/postgres/selinux.ts';
import { recordOf } from '../../lib/record-schema.ts';
import { makeUserDirectory } from './user-directory.ts';
import { askProgram } from '../../lib/host/processes/ask.ts';
import { runChecked } from '../../lib/host/processes/checked.ts';
import { listParents } from '../../lib/node/facts/mounts.ts';

/** A port is labelled like a directory, under a name such as `tcp/5433`. */
export const portPrefix = 'tcp/';

export const labelQuestionSchema = z.object({
  /** The path of the program `postgres`. */
  server: z.string(),
  data: z.string(),
  user: z.string(),
  folders: z.array(z.string()).readonly(),
  /** Directories that need a label only if a confined server is denied them. */
  further: z.array(z.string()).readonly(),
  /** Undefined for the port that every policy knows. */
  port: z.number().optional(),
  s3Port: z.number().optional(),
});
export type LabelQuestion = z.infer<typeof labelQuestionSchema>;

/** `wanted` is the type in the policy. `is` is the type on the disk, or undefined if the directory is missing. */
const labelSchema = z.object({ wanted: z.string(), is: z.string().exactOptional() }).readonly();
export type LabelFacts = z.infer<typeof labelSchema>;

export const labelFactsSchema = z.object({
  /** SELinux types of PostgreSQL's directories; undefined if SELinux is not enforcing. */
  labels: recordOf(labelSchema).exactOptional(),
  /** The SELinux type of the port of S3, if the policy forbids PostgreSQL to connect there. */
  deniedS3Port: z.string().exactOptional(),
});
type Labels = z.infer<typeof labelFactsSchema>;

async function readType(exec: Exec, path: string): Promise<string | undefined> {
  return (await askProgram(exec, ['stat', '-c', '%C', '--', path], 10))?.split(':')[2];
}

/** For a path without a rule, matchpathcon prints `<<none>>`. */
async function readPolicyType(exec: Exec, path: string): Promise<string> {
  const context = (await askProgram(exec, ['matchpathcon', '-n', path])) ?? '';
  return context.split(':')[2] ?? context;
}

/** The top of a new file system has no label, and a confined server may not pass it. */
async function listUnlabelledParents(exec: Exec, path: string): Promise<readonly string[]> {
  const parents = listParents(path);
  const types = await Promise.all(parents.map((parent) => readType(exec, parent)));
  return parents.filter((_, at) => types[at] === 'unlabeled_t');
}

const isInData = (folder: string): boolean => exists(`${dirname(folder)}/PG_VERSION`);

async function readLabel(exec: Exec, folder: string, isConfined: boolean): Promise<readonly [string, LabelFacts]> {
  // A directory that the server has yet to create in its data would inherit their type.
  const labelled = !exists(folder) && isInData(folder) ? dirname(folder) : folder;
  const [obstacle = labelled] = isConfined ? await listUnlabelledParents(exec, folder) : [];
  const [wanted, is] = await Promise.all([readPolicyType(exec, folder), readType(exec, obstacle)]);
  return [folder, { wanted, ...(is === undefined ? {} : { is }) }];
}

/**
 * Returns the target of a path if a confined server is denied it. The service user chooses the targets of the links in
 * the data, so only that user's own directories count. Network file systems cannot be labelled.
 */
async function findDeniedTarget(exec: Exec, path: string, user: string): Promise<string | undefined> {
  const { code, stdout } = await exec({ argv: ['realpath', '-e', '--', path], timeoutMs: 10_000 });
  const target = stdout.slice(0, -1);
  // A name that is not UTF-8 has changed on its way here.
  if (code !== 0 || /[\p{Cc}\\\ufffd]/u.test(target)) return undefined;
  if ((await askProgram(exec, ['stat', '-c', '%U', '--', target], 10)) !== user) return undefined;
  const type = (await readType(exec, target)) ?? '';
  return /^(postgresql_.*|var_log_t|nfs_t|cifs_t|fusefs_t)$/.test(type) ? undefined : target;
}

async function listDeniedFolders(exec: Exec, { data, further, user }: LabelQuestion): Promise<readonly string[]> {
  const tablespaces = listDirectory(`${data}/pg_tblspc`)
    .map((name) => `${data}/pg_tblspc/${name}`)
    .filter((link) => listDirectory(link).some((name) => name.startsWith('PG_')));
  const denied = [];
  // One after the other, because the service user decides how many there are.
  for (const path of [...tablespaces, `${data}/pg_wal/archive_status/..`, ...further])
    denied.push(await findDeniedTarget(exec, path, user));
  return denied.filter((target) => target !== undefined);
}

/** Returns the types that have a TCP port, that of the narrowest range first. `table`: from `semanage port -l`. */
function listPortTypes(table: string, port: number): readonly string[] {
  const ranges = [...table.matchAll(/^(\S+) +tcp +(.*)$/gm)].flatMap(([, type = '', ports = '']) =>
    [...ports.matchAll(/(\d+)(?:-(\d+))?/g)].map(([, from, to = from]) => ({
      type,
      from: Number(from),
      to: Number(to),
    })),
  );
  return ranges
    .filter(({ from, to }) => from <= port && port <= to)
    .toSorted((one, other) => one.to - one.from - (other.to - other.from))
    .map(({ type }) => type);
}

async function findS3Denial(exec: Exec, [type = 'http_port_t']: readonly string[]): Promise<Labels> {
  const contexts = ['system_u:system_r:postgresql_t:s0', `system_u:object_r:${type}:s0`];
  const { code, failure } = await exec({ argv: ['selinux_check_access', ...contexts, 'tcp_socket', 'name_connect'] });
  return code === 0 || failure === 'not found' ? {} : { deniedS3Port: type };
}

async function readPortLabels(exec: Exec, { port, s3Port }: LabelQuestion): Promise<Labels> {
  if (port === undefined && s3Port === undefined) return {};
  const { stdout } = await exec({ argv: ['semanage', 'port', '-l'] });
  const denial = s3Port === undefined ? {} : await findS3Denial(exec, listPortTypes(stdout, s3Port));
  if (port === undefined) return denial;
  const wanted = listPortTypes(stdout, port).find((type) => type === selinuxTypes.port) ?? 'none';
  return { labels: { [`${portPrefix}${port}`]: { wanted } }, ...denial };
}

/**
 * Returns nothing unless SELinux is enforcing. Only a confined server needs the port, further directories and the
 * connection to S3. PGDG's server is not confined.
 */
export async function readLabels(exec: Exec, question: LabelQuestion): Promise<Labels> {
  if ((await askProgram(exec, ['getenforce'])) !== 'Enforcing') return {};
  const isConfined = (await readType(exec, question.server)) === 'postgresql_exec_t';
  const [denied, ports] = isConfined
    ? await Promise.all([listDeniedFolders(exec, question), readPortLabels(exec, question)])
    : [[], {}];
  const folders = [...new Set([...question.folders, ...denied])];
  const labels = await Promise.all(folders.map((folder) => readLabel(exec, folder, isConfined)));
  return { ...ports, labels: { ...Object.fromEntries(labels), ...ports.labels } };
}

/** Adds a rule to the policy, or changes the one that exists. */
async function setRule(exec: Exec, kind: 'fcontext' | 'port', words: readonly string[]): Promise<void> {
  const { code, failure } = await exec({ argv: ['semanage', kind, '-a', ...words] });
  // 127 comes from the shell that gives semanage its pipes.
  if (failure === 'not found' || code === 127)
    throw new OperationalError('semanage is missing: install policycoreutils-python-utils');
  if (code !== 0) await runChecked(exec, ['semanage', kind, '-m', ...words]);
}

export const labelPortCall = defineNodeCall({
  name: 'label-port',
  request: z.object({ type: z.string(), port: z.string() }),
  answer: z.void(),
  run: ({ type, port }, { exec }) => setRule(exec, 'port', ['-t', type, '-p', 'tcp', port]),
});

/** Adds a directory to the policy, and labels its files. `pattern`: the paths of the rule. */
export const labelDirectoryCall = defineNodeCall({
  name: 'label-directory',
  request: z.object({ type: z.string(), pattern: z.string(), folder: z.string(), user: z.string() }),
  answer: z.void(),
  run: async ({ type, pattern, folder, user: name }, { exec }) => {
    const user = await requireUser(name, exec);
    // If restorecon ran as root, the owner could add a symbolic link during the run and get any file relabelled.
    const runAsOwner = (path: string, argv: Argv) =>
      runChecked(isRootControlledPath(path) ? exec : execAs(user, exec), argv);
    for (const parent of await listUnlabelledParents(exec, folder)) await runAsOwner(parent, ['restorecon', parent]);
    if ((await readPolicyType(exec, folder)) !== type) await setRule(exec, 'fcontext', ['-t', type, pattern]);
    if (isInData(folder)) await makeUserDirectory(exec, folder, user);
    // The directory is missing on a standby that has yet to be cloned.
    if (!exists(folder)) return;
    await runAsOwner(folder, ['restorecon', folder]);
    await runAsOwner(`${folder}/lost+found`, ['restorecon', '-R', '-e', `${folder}/lost+found`, folder]);
  },
});
