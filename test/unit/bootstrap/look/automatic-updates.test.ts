import { expect, test } from '@jest/globals';
import { listAutomaticInstallations } from '../../../../bootstrap/look/automatic-updates.ts';
import { findPackaging } from '../../../../lib/postgres/packagings.ts';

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
  ['apt', debian, 'postgresql-14', 'unattended-upgrades installs updates of postgresql-15'],
  ['dnf', pgdg, 'postgresql-*', 'dnf-automatic installs updates of postgresql15-server'],
  ['dnf', appStream, 'postgresql15*', 'dnf-automatic installs updates of postgresql-server'],
])('%s does not exclude the server in %s with %s', (by, programs, exclusion, problem) => {
  expect(listProblems(by, programs, exclusion)).toEqual([problem]);
});
