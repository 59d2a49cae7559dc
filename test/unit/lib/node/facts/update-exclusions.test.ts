import { expect, test } from '@jest/globals';
import { listAutomaticInstallations } from '../../../../../lib/node/facts/automatic-updates.ts';
import { findPackaging } from '../../../../../lib/postgres/packagings.ts';

const [debian, pgdg, appStream] = ['/usr/lib/postgresql/15/bin', '/usr/pgsql-15/bin', '/usr/bin'];

function listProblems(by: string, programs: string, exclusion: string): string[] {
  const upgrades = { by, except: ['corosync', 'pacemaker', exclusion] };
  return listAutomaticInstallations({ upgrades }, findPackaging(programs, 15).server);
}

test.each([
  ['apt', debian, 'postgresql'],
  ['apt', debian, 'postgresql-15$'],
  ['dnf', pgdg, 'postgresql*'],
  ['dnf', pgdg, 'postgresql15*'],
  ['dnf', appStream, 'postgresql-server'],
])('%s excludes the server in %s with %s', (by, programs, exclusion) => {
  expect(listProblems(by, programs, exclusion)).toEqual([]);
});

test.each([
  { by: 'apt', programs: debian, exclusion: 'postgresql-14', server: 'postgresql-15' },
  { by: 'dnf', programs: pgdg, exclusion: 'postgresql-*', server: 'postgresql15-server' },
  { by: 'dnf', programs: appStream, exclusion: 'postgresql15*', server: 'postgresql-server' },
])('$by does not exclude $server with $exclusion', ({ by, programs, exclusion, server }) => {
  expect(listProblems(by, programs, exclusion)).toEqual([expect.stringContaining(`installs updates of ${server}`)]);
});
