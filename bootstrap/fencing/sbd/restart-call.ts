// Restarts the cluster on this node with other settings of sbd, and waits until its standby streams again.
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import { deleteFile, replaceFile } from '../../../lib/host/files/disk.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { describeFailedRun, runChecked, succeeds } from '../../../lib/host/processes/checked.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { sbdUnit } from './settings.ts';
import { draftSuffix } from '../../../lib/host/files/transfer.ts';

const startArgv = ['pcs', 'cluster', 'start', '--wait=300'] as const;

/**
 * The settings change only while sbd is stopped, so the file always describes the running daemon. pcs refuses a stop
 * that would cost the other nodes their quorum. With empty `settings`, or if sbd cannot use the watchdog, the node
 * returns without sbd.
 */
export const sbdRestartCall = defineNodeCall({
  name: 'sbd-restart',
  request: z.object({ file: z.string(), settings: z.string() }),
  answer: z.void(),
  run: async ({ file, settings }, { exec }) => {
    const startWithoutSbd = async (): Promise<void> => {
      await runChecked(exec, ['systemctl', 'disable', sbdUnit]);
      deleteFile(file);
      await runChecked(exec, startArgv);
    };
    await runChecked(exec, ['pcs', 'cluster', 'stop']);
    while ((await exec({ argv: ['systemctl', 'is-active', sbdUnit] })).stdout.trim() === 'deactivating')
      await sleep(1000);
    if (settings === '') return startWithoutSbd();
    replaceFile(file, settings, { uid: 0, gid: 0, mode: 0o644, draft: file + draftSuffix });
    await runChecked(exec, ['systemctl', 'enable', sbdUnit]);
    const start = await exec({ argv: startArgv });
    if (start.code === 0) return;
    const failure = describeFailedRun(startArgv, start);
    if (await succeeds(exec, ['systemctl', '--quiet', 'is-active', sbdUnit])) throw new OperationalError(failure);
    await startWithoutSbd();
    throw new OperationalError(`${failure}\nsbd did not start, so the node runs without it: see journalctl -u sbd`);
  },
});

export const awaitStreamingCall = defineNodeCall({
  name: 'await-streaming',
  /** `status`, `delay`: the names of these attributes. Some standby must have the region's `mode` of replication. */
  request: z.object({ status: z.string(), delay: z.string(), mode: z.string() }),
  answer: z.void(),
  run: async ({ status, delay, mode }, { exec }) => {
    const query = async (...words: readonly string[]): Promise<string> =>
      (await exec({ argv: ['attrd_updater', '--query', ...words] })).stdout;
    const isBack = async (): Promise<boolean> =>
      /value="(HS:(a?sync|potential)|\d+ waiting)"/.test(
        (await query('--name', status)) + (await query('--name', delay)),
      ) && (await query('--all', '--name', status)).includes(`HS:${mode}`);
    for (let tries = 1; !(await isBack()); tries++) {
      if (tries === 300) throw new OperationalError('PostgreSQL does not stream after ten minutes: see cfha status');
      await sleep(2000);
    }
    await runChecked(exec, ['crm_resource', '--wait', '--timeout=300s']);
  },
});
