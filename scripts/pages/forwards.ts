// Generates the pages at the addresses that released versions print. Each leads to the present page, and has the
// anchors that they print. Only the packages contain these pages.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { staticChecks } from '../../verify/static/checks.ts';

/** `sections`: the former headings, each with its present address. Each starts in the folder of its page. */
type Forward = Readonly<{ to: string; sections?: Readonly<Record<string, string>> }>;

const pairSections = {
  'The gate': 'sites/sites.md#the-gate',
  'Split brain': 'concepts/split-brain.md',
};
const voterRestart = 'concepts/split-brain.md#a-voter-that-restarts';

const forwards: Readonly<Record<string, Forward>> = {
  'automation.md': { to: 'build/automation.md' },
  'backup.md': { to: 'operate/backup.md', sections: { 'A damaged backup': 'operate/backup.md#a-damaged-backup' } },
  'behaviour.md': { to: 'reference/behaviour.md' },
  'bootstrap.md': {
    to: 'build/bootstrap.md',
    sections: {
      'Access rules': 'build/access-and-tls.md#access-rules',
      'Fencing by sbd': 'build/fencing.md#fencing-by-sbd',
      'Log shipping': 'build/disks-and-logs.md#log-shipping',
      ManageIQ: 'build/manageiq.md#the-preset',
      SELinux: 'build/disks-and-logs.md#selinux',
      'Settings of the server': 'operate/reconfigure.md#settings-of-the-server',
      "The vCenter's certificate": 'build/fencing.md#the-vcenters-certificate',
      TLS: 'build/access-and-tls.md#tls',
    },
  },
  'bring-your-database.md': { to: 'build/move.md' },
  'build/bring-your-database.md': { to: 'move.md' },
  'clients.md': {
    to: 'build/clients.md',
    sections: { 'A switchover without errors': 'build/clients.md#a-switchover-without-errors' },
  },
  'day-two.md': { to: 'operate/day-two.md' },
  'faults.md': { to: 'internals/faults.md' },
  'feed.md': { to: 'sites/feed.md' },
  'global.md': { to: 'sites/sites.md', sections: { ...pairSections, 'A keeper without memory': voterRestart } },
  'health.md': { to: 'operate/health.md', sections: { 'The unit': 'operate/health.md#the-unit' } },
  'install.md': { to: 'start/install.md', sections: { 'Report a defect': 'start/install.md#report-a-defect' } },
  'maintenance.md': {
    to: 'operate/maintenance.md',
    sections: { 'Damage on a standby': 'operate/maintenance.md#damage-on-a-standby' },
  },
  'monitoring.md': { to: 'operate/monitoring.md', sections: { Events: 'operate/monitoring.md#events' } },
  'operations.md': {
    to: 'troubleshoot/operations.md',
    sections: {
      'A former primary does not start': 'troubleshoot/operations.md#a-former-primary-does-not-start',
      'Automatic updates': 'operate/other-programs.md#automatic-updates',
      'No primary, and each node is out': 'troubleshoot/operations.md#no-primary-and-each-node-is-out',
      'Only one node returns': 'troubleshoot/operations.md#only-one-node-returns',
      'The environment of the server': 'reference/node.md#the-environment-of-the-server',
    },
  },
  'parameters.md': { to: 'reference/parameters.md' },
  'region-file.md': { to: 'reference/region-file.md' },
  'safety.md': { to: 'concepts/safety.md' },
  'sites.md': { to: 'sites/sites.md', sections: { ...pairSections, 'A voter that restarts': voterRestart } },
  'sites-archive.md': { to: 'sites/sites-archive.md' },
  'sites-bootstrap.md': { to: 'sites/sites-bootstrap.md', sections: { Changes: 'sites/sites-bootstrap.md#changes' } },
  'sites-region.md': { to: 'sites/sites-region.md' },
  'tuning.md': {
    to: 'operate/tuning.md',
    sections: {
      'Fencing without the wait for power': 'operate/tuning.md#fencing-without-the-wait-for-power',
      Profiles: 'operate/tuning.md#profiles',
      'The watcher': 'operate/tuning.md#the-watcher',
    },
  },
  'wal.md': {
    to: 'operate/wal.md',
    sections: {
      NFS: 'operate/wal.md#nfs',
      "Timelines that are not the primary's": 'operate/wal.md#timelines-that-are-not-the-primarys',
    },
  },
};

function formatForward({ to, sections = {} }: Forward): string {
  const blocks = [
    // The script `postpack` of package.json finds the pages by these words.
    `This page is now [${to}](${to}).`,
    ...Object.entries(sections).flatMap(([heading, address]) => [`## ${heading}`, `See [${address}](${address}).`]),
  ];
  return `${blocks.join('\n\n')}\n`;
}

function formatVerifyForward(): string {
  const lines = staticChecks.map(({ code }) => `- <a id="${code}"></a>[\`${code}\`](reference/checks.md#${code})\n`);
  return `${formatForward({ to: 'operate/verify.md' })}\n${lines.join('')}`;
}

/** `folder`: the docs/ of a package. */
export function writeForwardingPages(folder: string): void {
  mkdirSync(join(folder, 'build'), { recursive: true });
  for (const [name, forward] of Object.entries(forwards)) writeFileSync(join(folder, name), formatForward(forward));
  writeFileSync(join(folder, 'verify.md'), formatVerifyForward());
}
