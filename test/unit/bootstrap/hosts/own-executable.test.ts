import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { afterAll, expect, it } from '@jest/globals';
import { createPrinter } from '../../../../bootstrap/engine/output/printer.ts';
import { createCommandSideEffects } from '../../../../bootstrap/engine/side-effects.ts';
import { installOwnCall } from '../../../../bootstrap/hosts/executable/calls.ts';
import { useThisHost } from '../../../../lib/host/connections.ts';
import { fingerprintFile, writeFileArgv } from '../../../../lib/host/files/transfer.ts';
import { discardingLog } from '../../../../lib/host/log.ts';
import { buildGoalCall } from '../../../../lib/host/node-calls/call.ts';
import { asRoot } from '../../skipping.ts';

asRoot.describe('the installation of the executable', () => {
  // Root writes only where no other user can change the path.
  const folder = process.getuid?.() === 0 ? mkdtempSync('/var/lib/cfha-test-') : '';
  afterAll(() => rmSync(folder, { recursive: true }));
  const [path, inputFile] = [`${folder}/cfha`, `${folder}/sent`];
  const { act } = createCommandSideEffects({
    hosts: useThisHost('db1'),
    printer: createPrinter({ json: false, out: () => undefined, err: () => undefined }),
    log: discardingLog,
    secrets: [],
    stopping: () => false,
    mayRestart: false,
  });
  const install = (sha256: string) => {
    writeFileSync(inputFile, 'sent');
    const otherwise = { run: writeFileArgv({ path, mode: '0755', owner: 'root', bytes: 4 }), inputFile };
    return act({ on: 'db1', summary: 'install', ...buildGoalCall(installOwnCall, { path, sha256 }), otherwise });
  };

  it('copies the program that answers, and removes what an interrupted run has left', async () => {
    writeFileSync(`${path}.cfha-new`, 'half');
    const { sha256 } = await fingerprintFile(process.execPath);
    expect(await install(sha256)).toBeUndefined();
    expect(await fingerprintFile(path)).toMatchObject({ sha256 });
    expect([statSync(path).mode & 0o777, existsSync(`${path}.cfha-new`)]).toEqual([0o755, false]);
  }, 60_000);

  it('sends the file if another program answers', async () => {
    expect(await install('other')).toBeUndefined();
    expect(readFileSync(path, 'utf8')).toBe('sent');
  }, 60_000);
});
