// A service's own bundle must understand the call of its unit, and start what the whole command line would start.
import { beforeEach, describe, expect, it, jest } from '@jest/globals';
import { formatWatcherService } from '../../../bootstrap/services/watcher.ts';
import type { CommandContext } from '../../../cli/context.ts';
import * as health from '../../../status/serve/command.ts';
import { buildStatusUnit } from '../../../status/serve/systemd-unit.ts';

const started: [service: string, options: unknown][] = [];
const note = (service: string) => (options: unknown) => {
  started.push([service, options]);
  return Promise.resolve(0);
};
jest.unstable_mockModule('../../../watcher/command.ts', () => ({ runWatcher: note('watcher') }));
jest.unstable_mockModule('../../../watcher/storage/guard.ts', () => ({ runStorageGuard: note('guard') }));
jest.unstable_mockModule('../../../status/history/recorder/command.ts', () => ({
  recordStatusCommand: note('recorder'),
}));
jest.unstable_mockModule('../../../watcher/service.ts', () => ({
  runMeasurements: note('measurements'),
  installMeasurements: note('installation'),
}));
jest.unstable_mockModule('../../../status/serve/command.ts', () => ({ ...health, serveCommand: note('endpoint') }));

const { createParser, parseCommandLine } = await import('../../../cli/command-line.ts');
const watcher = await import('../../../cli/services/watcher.ts');
const guard = await import('../../../cli/services/storage-guard.ts');
const recorder = await import('../../../cli/services/recorder.ts');
const endpoint = await import('../../../cli/services/endpoint.ts');

const readCall = (unit: string): string => /^ExecStart=\S+ (.*)$/m.exec(unit)?.[1] ?? '';
const ofWatcher = (settings: Omit<Parameters<typeof formatWatcherService>[0], 'resource'>): string =>
  readCall(formatWatcherService({ resource: 'pg', ...settings }, 'hash'));
const serve = 'serve --port 8009 --user postgres --socket /run/pg --server-port 5433 --database app';

beforeEach(() => void started.splice(0));

describe('the bundle of a service', () => {
  it.each([
    [ofWatcher({ failover: 'normal' }), watcher],
    [ofWatcher({ failover: 'safe' }), watcher],
    [ofWatcher({ failover: 'safe', storageLimit: 45, powerOn: true }), watcher],
    [ofWatcher({ failover: 'fast', storageLimit: 0, keepConnections: true }), watcher],
    ['watcher --measure-only --resource=pg', watcher],
    ['watcher --storage-guard --resource=pg --storage-limit=30', guard],
    [readCall(buildStatusUnit('/usr/sbin/cfha')), recorder],
    [serve, endpoint],
    [`${serve} --address ::1 --allow 10.0.0.0/24,fd00::5 --tls-cert /c --tls-key /k --tls-client-ca /a`, endpoint],
  ])('runs %s as the command line does', async (call, { startService }) => {
    const args = call.split(' ');
    await startService(args.slice(1));
    await parseCommandLine(createParser(''), args).run?.({} as CommandContext);
    expect(started).toHaveLength(2);
    expect(started.slice(1)).toMatchObject(started.slice(0, 1));
  });

  it.each([
    ['--help', watcher],
    ['--install', watcher],
    ['--resource=', watcher],
    ['--resource=a --resource=b', watcher],
    ['--storage-limit=5', watcher],
    ['--storage-limit=2min', watcher],
    ['--resource=pg --storage-guard', watcher],
    ['--storage-guard', guard],
    ['--record pg', recorder],
    ['--port 8009', endpoint],
    [`${serve.slice('serve '.length)} --allow nothing`, endpoint],
    [`${serve.slice('serve '.length)} --install`, endpoint],
  ])('leaves %s to the command line', (options, { startService }) => {
    expect(startService(options.split(' '))).toBeUndefined();
    expect(started).toEqual([]);
  });
});
