// Renews the README's status and its picture of the status page, from a region on the testbed after a failover. Needs
// root.
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const root = join(import.meta.dirname, '..');
const readme = join(root, 'README.md');
const statusBlock = /(?<=^\$ cfha status\n)[^`]*/m;

if (!statusBlock.test(readFileSync(readme, 'utf8'))) throw new Error('README.md has no block with "$ cfha status"');

const folder = mkdtempSync(join(tmpdir(), 'cfha-readme-'));
try {
  const env = { ...process.env, CFHA_SCREENSHOTS: folder };
  execFileSync(join(root, 'scripts/test'), ['lifecycle', '--case', 'page: open pages'], { env, stdio: 'inherit' });
  const status = readFileSync(join(folder, 'failover-after.txt'), 'utf8');
  writeFileSync(
    readme,
    readFileSync(readme, 'utf8').replace(statusBlock, () => status),
  );
  copyFileSync(join(folder, 'failover-after.png'), join(root, 'docs/operate/status-page.png'));
} finally {
  rmSync(folder, { recursive: true });
}
