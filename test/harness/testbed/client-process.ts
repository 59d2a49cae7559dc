// Runs the client on the administrator's host, as a process of its own.
import { vipAddress, type Layout } from './layout.ts';
import { mustBeUp } from './definition.ts';
import { commandOfAdmin } from './node.ts';
import { exitCode, start } from './processes.ts';
import { Refusal } from './refusal.ts';
import type { Report } from './client/gaps.ts';
import { text } from 'node:stream/consumers';

export type ClientOptions = Readonly<{
  seconds: number;
  /** The time between two inserts; 20 by default. */
  everyMs?: number;
  host?: string;
  port?: number;
  database?: string;
  user?: string;
  passwordFile?: string;
  /** The file of the CA, for a region with TLS. */
  ca?: string;
  /** The nodes' own addresses: then it also keeps lists there. */
  addresses?: readonly string[];
}>;

/** `report` comes at the end of the run; `stop` ends it early, and then gives it. */
export type RunningClient = Readonly<{ report: Promise<Report>; stop: () => Promise<Report> }>;

export const clientDefaults = {
  host: vipAddress,
  port: 5432,
  database: 'vmdb_production',
  user: 'cloudforms',
  passwordFile: '/etc/cfha/cloudforms.password',
} as const;

export function clientArguments(options: ClientOptions): readonly string[] {
  const { seconds, host, port, database, user, passwordFile, ca, addresses = [] } = { ...clientDefaults, ...options };
  return [
    '--seconds',
    seconds,
    '--host',
    host,
    '--port',
    port,
    '--db',
    database,
    '--user',
    user,
    '--password-file',
    passwordFile,
    ...(options.everyMs === undefined ? [] : ['--every-ms', options.everyMs]),
    ...(ca === undefined ? [] : ['--ca', ca]),
    ...(addresses.length === 0 ? [] : ['--lists-at', addresses.join(',')]),
  ].map(String);
}

export function clientCommand(layout: Layout, options: ClientOptions) {
  mustBeUp(layout);
  return commandOfAdmin(layout, [
    process.execPath,
    `${import.meta.dirname}/main.ts`,
    'run-client',
    '--name',
    layout.name,
    ...clientArguments(options),
  ]);
}

/** Starts the client. */
export function startClient(layout: Layout, options: ClientOptions): RunningClient {
  const command = clientCommand(layout, options);
  const child = start({ ...command, args: [...command.args, '--json'] }, { stdio: ['ignore', 'pipe', 'pipe'] });
  const end = Promise.all([
    exitCode(child),
    child.stdout ? text(child.stdout) : '',
    child.stderr ? text(child.stderr) : '',
  ]);
  const report = end.then(([code, stdout, stderr]) => {
    if (code !== 0 && code !== 1) throw new Refusal(`the client: ${stderr.trim() || `exit code ${code}`}`, code);
    return JSON.parse(stdout) as Report;
  });
  report.catch(() => undefined); // an awaiting caller gets the error; without one it must not end the process
  return {
    report,
    stop: () => {
      child.kill('SIGTERM');
      return report;
    },
  };
}

/**
 * Does the work, stops the client in any case, and returns its report. An error of the work gets the client's figures.
 */
export async function withClient(client: RunningClient, work: () => Promise<unknown>): Promise<Report> {
  try {
    await work();
  } catch (error) {
    const figures = await client.stop().then(clientText, String);
    throw new Error(`${error instanceof Error ? error.message : String(error)}; the client: ${figures}`, {
      cause: error,
    });
  }
  return client.stop();
}

/** The client's figures in a few words. */
export function clientText({ acknowledged, missing, unknown, longestGap, longestOwnGap }: Report): string {
  const stalled =
    longestGap - longestOwnGap < 0.05 ? '' : ` (${longestOwnGap.toFixed(2)} s without the machine’s stalls)`;
  return `${acknowledged} rows acknowledged, ${unknown} unknown, ${missing} lost, longest gap ${longestGap.toFixed(2)} s${stalled}`;
}
