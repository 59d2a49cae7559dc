import { afterAll, expect, test } from '@jest/globals';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { sbdRestartCall } from '../../../../bootstrap/fencing/sbd/restart-call.ts';
import type { Exec } from '../../../../lib/host/processes/exec.ts';

const folder = mkdtempSync(`${tmpdir()}/cfha-sbd-`);
const file = `${folder}/sbd`;
afterAll(() => rmSync(folder, { recursive: true }));

/** Each of the commands in `failing` fails once. */
async function restart(settings: string, ...failing: readonly string[]) {
  const [story, open] = [[] as string[], new Set(failing)];
  const exec: Exec = ({ argv }) => {
    const words = argv.filter((word) => !/^(--wait|sbd|cluster)/.test(word)).join(' ');
    story.push(words);
    return Promise.resolve({ code: open.delete(words) ? 1 : 0, stdout: '', stderr: words });
  };
  const running = Promise.resolve(sbdRestartCall.run({ file, settings }, { exec, say: () => undefined }));
  return { error: await running.then(() => '', String), story: story.filter((one) => !one.includes('is-active')) };
}

test('the settings change while the cluster is stopped', async () => {
  expect(await restart('new')).toEqual({ error: '', story: ['pcs stop', 'systemctl enable', 'pcs start'] });
  expect(readFileSync(file, 'utf8')).toBe('new');
});

test('a refused stop changes nothing', async () => {
  await restart('old');
  expect((await restart('new', 'pcs stop')).story).toEqual(['pcs stop']);
  expect(readFileSync(file, 'utf8')).toBe('old');
});

test('a node whose sbd runs keeps it after a failed start', async () => {
  expect((await restart('new', 'pcs start')).story.at(-1)).toBe('pcs start');
  expect(existsSync(file)).toBe(true);
});

test('a node whose sbd does not start returns without it', async () => {
  const { error, story } = await restart('new', 'pcs start', 'systemctl --quiet is-active');
  expect(error).toMatch(/runs without it/);
  expect([story.slice(-2), existsSync(file)]).toEqual([['systemctl disable', 'pcs start'], false]);
});

test('without settings, the node returns without sbd', async () => {
  await restart('old');
  expect(await restart('')).toEqual({ error: '', story: ['pcs stop', 'systemctl disable', 'pcs start'] });
  expect(existsSync(file)).toBe(false);
});
