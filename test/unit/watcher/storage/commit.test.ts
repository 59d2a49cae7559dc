import { expect, it } from '@jest/globals';
import { buildPrimaryTarget } from '../../../../status/collect/commit/primary-target.ts';
import { findObstacle } from '../../../../status/collect/commit/test-commit.ts';
import { findCommitProblem } from '../../../../status/judge/servers/commit.ts';
import { readAgentParameters } from '../../../../status/facts/agent-parameters.ts';
import { formatRemedy } from '../../../../status/report/wording.ts';
import { aView } from '../../operate/roles/pretend-view.ts';

function buildTarget(sslmode: string, ca?: string) {
  const parameters = readAgentParameters(aView({ parameters: { primary_conninfo_opt: `sslmode=${sslmode}` } }));
  const user = { name: 'postgres', uid: 26, gid: 26, home: '/home' };
  return buildPrimaryTarget(parameters, user, (file) => Promise.resolve(file.endsWith('root.crt') ? ca : undefined));
}

it.each([
  ['require', undefined, true],
  ['require', 'CA', true],
  ['verify-ca', 'CA', true],
  ['verify-full', 'CA', false],
])('reads sslmode=%s with the root certificate %s as libpq does', async (sslmode, ca, requiresTlsOfAnyHost) => {
  expect(await buildTarget(sslmode, ca)).toMatchObject({ ca, requiresTlsOfAnyHost });
});

it.each(['verify-ca', 'verify-full'])('refuses %s without a root certificate', async (sslmode) => {
  await expect(buildTarget(sslmode)).rejects.toThrow('root.crt');
});

it.each([
  [true, undefined],
  [false, 'read-only'],
])('judges read-only databases, with an application in postgres: %s', (writesInPostgres, outcome) => {
  const server = { isStandby: false, mayCommit: true, isFull: false, isReadOnly: false, earlier: null };
  const found = { ...server, readOnly: ['archive'], areAllReadOnly: true, writesInPostgres };
  expect(findObstacle(found, { user: 'postgres' })?.outcome).toBe(outcome);
});

it('sends no user to the primary, which cannot see why another node’s commit is untested', () => {
  const untested = { outcome: 'untested', because: 'x' } as const;
  expect(formatRemedy(findCommitProblem(untested, 'db1')?.todo)).toBe(
    'if this stays: repair what prevents the test commit on db1',
  );
  expect(formatRemedy(findCommitProblem({ ...untested, todo: 'as root' }, 'db1')?.todo)).toBe('as root');
});
