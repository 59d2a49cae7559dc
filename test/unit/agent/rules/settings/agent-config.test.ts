import { expect, it } from '@jest/globals';
import {
  formatAgentConfig,
  listAgentConfigSettings,
  listGuardedFiles,
} from '../../../../../agent/rules/settings/agent-config.ts';
import { findMainConfig } from '../../../../../lib/postgres/settings/main-config.ts';
import { aCall } from '../../pretend-region.ts';

const places = { config: "/etc/it's here/postgresql.conf", tmpdir: '/agent' };

it.each([
  [{ rep_mode: 'sync' }, ['rep_mode.conf']],
  [{ rep_mode: 'sync', logical_slots: 'synchronised' }, ['rep_mode.conf', 'logical_wait.conf']],
  [{ rep_mode: 'async', logical_slots: 'synchronised' }, ['logical_wait.conf']],
  [{ rep_mode: 'async' }, []],
  [{ rep_mode: 'none' }, []],
  [{ rep_mode: 'sync', start_opt: `--config-file="${places.config}"` }, ['rep_mode.conf']],
  [{ rep_mode: 'sync', start_opt: '-c config_file=/etc/other.conf' }, []],
])('with %j, the agent’s config_file includes %j', (parameters, files) => {
  expect(listGuardedFiles(aCall({ ...places, ...parameters }))).toEqual(files);
});

it('the agent’s files come after postgresql.conf', () => {
  const text = formatAgentConfig(aCall({ ...places, rep_mode: 'sync', logical_slots: 'synchronised' }));
  expect(text.split('\n').slice(1)).toEqual([
    "include '/etc/it''s here/postgresql.conf'",
    "include_if_exists '/agent/rep_mode.conf'",
    "include_if_exists '/agent/logical_wait.conf'",
    '',
  ]);
});

it('postmaster.opts leads to postgresql.conf, not to the agent’s file', () => {
  const settings = listAgentConfigSettings(aCall({ ...places, rep_mode: 'sync' }));
  expect(findMainConfig(`postgres "-D" "/data" ${settings.map((one) => `"-c" "${one}"`).join(' ')}\n`)).toBe(
    places.config,
  );
});
