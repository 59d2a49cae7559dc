import { expect, test } from '@jest/globals';
import { listLinks, read } from './manual.ts';

const index = 'docs/troubleshoot/tasks.md';

test.each([
  ['PITR', 'docs/operate/backup.md'],
  ['point-in-time recovery', 'docs/operate/backup.md'],
  ['RPO', 'docs/start/planning.md'],
  ['RTO', 'docs/start/planning.md'],
  ['rolling update', 'docs/operate/update.md'],
  ['major upgrade', 'docs/operate/update.md'],
  ['replication lag', 'docs/operate/status.md'],
  ['read replica', 'docs/build/node-roles.md'],
  ['disaster recovery', 'docs/troubleshoot/disaster-recovery.md'],
  ['dropped table', 'docs/troubleshoot/restore-table.md'],
  ['disk full', 'docs/troubleshoot/full-disk.md'],
  ['split brain', 'docs/concepts/split-brain.md'],
  ['split brain', 'docs/build/fencing.md'],
  ['power outage', 'docs/operate/day-two.md'],
  ['install extension', 'docs/build/access-and-tls.md'],
  ['connection string', 'docs/build/clients.md'],
  ['synchronous replication', 'docs/operate/reconfigure.md'],
  ['certificate renewal', 'docs/build/access-and-tls.md'],
  ['WAL archiving', 'docs/operate/wal.md'],
  ['STONITH', 'docs/build/fencing.md'],
])('a search for "%s" finds a heading of %s, and a link to it in the index of tasks', (words, page) => {
  const links = read(index).match(new RegExp(`${words}[^[\\]]*\\]\\([^)]+\\)`, 'gi')) ?? [];
  expect(listLinks(links.join(), index).map((address) => address.split('#')[0])).toContain(page);
  expect(read(page)).toMatch(new RegExp(`^#+ .*${words}`, 'im'));
});
