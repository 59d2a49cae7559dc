import { expect, it } from '@jest/globals';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { parseCib } from '../../../lib/pacemaker/cib/sections.ts';
import { encodeEntries } from '../../../status/collect/measurements.ts';
import { fitnessMarker } from '../../../watcher/act/fitness-mark.ts';
import { aView, primary, standby } from '../operate/roles/pretend-view.ts';

const admitting = (rules: readonly unknown[]) =>
  encodeEntries({ server: { value: { defects: [], sorting: {}, rules, own: [], unloaded: false, pending: [] } } });
const [fit, unfit] = [admitting([[1, 'a']]), admitting([])];
const marked = standby('db2', { attributes: { 'pg-unfit': 'SETTINGS_UNFIT' } });

it.each([
  [
    'marks a standby without the rule of the clients',
    [primary('db1'), standby('db2'), standby('db3')],
    unfit,
    /pg-unfit.*SETTINGS_UNFIT/,
  ],
  ['removes the mark after the repair', [primary('db1'), marked, standby('db3')], fit, /pg-unfit.*--delete/],
  ['keeps the mark without a measurement', [primary('db1'), marked, standby('db3')], encodeEntries({}), /^$/],
  ['keeps the mark during an election', [standby('db1'), marked, standby('db3')], fit, /^$/],
  ['does not mark the only standby', [primary('db1'), standby('db2')], unfit, /^$/],
])('%s', async (_, nodes, published, command) => {
  const written: string[] = [];
  const exec: Exec = ({ argv }) => {
    if (!argv.includes('--query')) written.push(...argv);
    return Promise.resolve({
      code: 0,
      stderr: '',
      stdout: ` host="db1" value="${fit}" host="db2" value="${published}"`,
    });
  };
  const { signal } = new AbortController();
  await fitnessMarker.act({
    view: aView({ nodes }),
    cib: parseCib('<cib/>'),
    node: 'db2',
    exec,
    log: () => undefined,
    signal,
  });
  expect(written.join(' ')).toMatch(command);
});
