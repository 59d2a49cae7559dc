// Each file that starts programs or TLS connections by itself needs a guard. These tests find the next such file.
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { sendRequest } from '../../../../lib/host/network/http.ts';
import { openSession } from '../../../../lib/postgres/client/session.ts';
import { root } from '../../../harness/checkout.ts';
import { productFolders } from '../../../../scripts/folders.ts';

const sources = globSync(`{${productFolders.join(',')}}/**/*.ts`, { cwd: root }).map((file) => ({
  file,
  text: readFileSync(join(root, file), 'utf8'),
}));

function listUnguarded(use: RegExp, guard: RegExp): readonly string[] {
  return sources.flatMap(({ file, text }) => (use.test(text) && !guard.test(text) ? [file] : [])).toSorted();
}

it('only programs that keep the caller’s user share its terminal', () => {
  expect(listUnguarded(/'node:child_process'/, /detached: true|startWithoutTerminal/)).toEqual([
    'lib/host/processes/binary-output.ts', // only in a node call, whose process has no terminal
    'lib/host/processes/own-executable.ts', // cfha itself
    'lib/host/secrets/secret-input.ts', // stty
    'lib/host/ssh/host-keys.ts', // ssh -G, and ssh's question about a key
    'lib/host/ssh/ssh-paths.ts', // ssh -V
    'lib/host/system-files/foreign-file.ts', // edits root's files as root
  ]);
});

it('every TLS client that takes a CA checks it', () => {
  expect(
    listUnguarded(/\b(request|connect)\b.* from 'node:(https|tls)'|import\('pg'\)|await fetch\(/, /requireCa\(/),
  ).toEqual([
    'lib/postgres/client/tls-upgrade.ts', // takes no CA
  ]);
});

it.each(['', '\n', '-----BEGIN CERTIFICATE-----\n'])('no client connects with the CA %j', async (ca) => {
  const cause = 'has no certificate in PEM form';
  expect(await sendRequest('https://[no-url/', { timeoutMs: 60_000, tls: { ca } })).toEqual({
    problem: `the CA of the server ${cause}`,
  });
  const target = { host: '/nonexistent', port: 1, user: 'a', database: 'a', as: { uid: 0, gid: 0 }, timeoutMs: 60_000 };
  await expect(openSession({ ...target, ca })).rejects.toThrow(cause);
});
