// Stands in for systemd on the applications' host. PgBouncer and Zabbix start as in Debian's units.
import type { ChildProcess } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { exitCode, passSignal } from '../../../harness/testbed/processes.ts';
import { expect } from '../../../harness/waiting.ts';
import type { Host } from './host.ts';
import { asUser, bundleExec } from './installation.ts';

const commands: Readonly<Record<string, string>> = {
  pgbouncer: `${asUser('postgres')} pgbouncer /etc/pgbouncer/pgbouncer.ini`,
  redmine: `${bundleExec} puma --environment production --port 3000`,
  'zabbix-server': `${asUser('zabbix')} zabbix_server --foreground`,
};

export const locateOutput = (unit: string): string => `/var/log/${unit}.out`;
export const zabbixLog = '/var/log/zabbix-server/zabbix_server.log';

/** Returns a function that runs commands on the host, one in each line, among them `systemctl restart`. */
export function superviseServices(host: Host): (lines: string) => Promise<string> {
  const running = new Map<string, ChildProcess>();
  const restart = async (unit: string): Promise<void> => {
    const [command, former] = [commands[unit], running.get(unit)];
    expect(command !== undefined, `there is no unit ${unit}`);
    if (former !== undefined) {
      passSignal(former, 'SIGTERM');
      await exitCode(former);
    }
    running.set(unit, host.start(`exec ${command} >>${locateOutput(unit)} 2>&1`));
  };
  return async (lines) => {
    for (const line of lines.trim().split('\n')) {
      const units = /^systemctl restart (.+)/.exec(line)?.[1]?.split(' ');
      await (units === undefined ? host.shell(line) : Promise.all(units.map(restart)));
    }
    return '';
  };
}

export const readLog = (host: Host, path: string): readonly string[] =>
  existsSync(host.locate(path)) ? readFileSync(host.locate(path), 'utf8').trimEnd().split('\n') : [];

export function describeLogs(host: Host): string {
  const redmineLog = '/var/log/redmine/default/production.log';
  const paths = [...Object.keys(commands).map(locateOutput), zabbixLog, redmineLog];
  return paths.flatMap((path) => [`-- ${path}`, ...readLog(host, path).slice(-25)]).join('\n');
}
