import { expect, it } from '@jest/globals';
import { askVersionRefusal } from '../../../../lib/postgres/known-version.ts';
import { supportedVersions } from '../../../../lib/postgres/versions.ts';
import { findServerWarnings } from '../../../../status/judge/servers/warnings.ts';
import { primaryState } from '../../status/serve/states.ts';

const { to } = supportedVersions;

it.each([
  [`${to + 1}\n`, true],
  [`${to}\n`, false],
  ['9.6', false],
  ['', false],
])('PG_VERSION with %j is refused: %s', async (stdout, isRefused) => {
  const exec = () => Promise.resolve({ code: stdout === '' ? 1 : 0, stdout, stderr: '' });
  expect((await askVersionRefusal(exec, { data: '/data', user: 'postgres' })) !== undefined).toBe(isRefused);
});

it('the status warns of a later version', () => {
  const server = { ...primaryState.server, version: (to + 1) * 10_000 };
  expect(findServerWarnings({ ...primaryState, server }, 'db1').map(({ code }) => code)).toContain('VERSION_UNKNOWN');
});
