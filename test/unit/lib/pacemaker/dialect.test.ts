import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { findNodeLayout } from '../../../../region/inventory/node-layout.ts';
import { findCibDifferences, listEditCommands } from '../../../../bootstrap/cluster/cib/configuration-differences.ts';
import { buildDesiredConfiguration } from '../../../../bootstrap/cluster/cib/desired-configuration.ts';
import { regionFileSchema } from '../../../../region/file/schema.ts';
import { emptyConfiguration, parseCibConfiguration } from '../../../../lib/pacemaker/cib/configuration.ts';
import { selectCommonDialect, selectDialect } from '../../../../lib/pacemaker/dialect.ts';
import { createCibEditor } from '../../../../lib/pacemaker/pcs.ts';
import { recordedRegion, spoiled } from '../../../harness/region/kinds/recorded.ts';
import { aSurvey } from '../../bootstrap/pretend-hosts.ts';

const folder = join(import.meta.dirname, '../../../recordings/pcs');
const spec = regionFileSchema.parse(recordedRegion);
const wanted = buildDesiredConfiguration(spec, findNodeLayout(spec, aSurvey, 15));

describe.each(readdirSync(folder))('pcs %s, recorded,', (release) => {
  const read = (name: string) => readFileSync(join(folder, release, name), 'utf8');
  const editor = createCibEditor(
    '/run/changed.xml',
    selectDialect(JSON.parse(read('versions.json')) as Record<string, string>),
  );
  const lines = (name: string) => read(name).trim().split('\n');

  it('was given the commands that a region is built with', () => {
    const commands = listEditCommands(findCibDifferences(wanted, emptyConfiguration), editor).map((argv) =>
      argv.join(' '),
    );
    expect(commands).toEqual(lines('build.txt'));
  });

  it('made of them what is wanted', () => {
    expect(findCibDifferences(wanted, parseCibConfiguration(read('region.xml')))).toEqual([]);
  });

  it('was given the commands that repair a region', () => {
    const found = parseCibConfiguration(spoiled(read('region.xml')));
    const commands = listEditCommands(findCibDifferences(wanted, found), editor).map((argv) => argv.join(' '));
    expect(commands).toEqual(lines('repair.txt'));
  });
});

describe('the dialect', () => {
  const editorOf = (versions: Record<string, string>) => createCibEditor('/f', selectDialect(versions));
  const words = (argv: readonly string[]) => argv.slice(3).join(' ');

  it.each([
    ['0.10.8', 'resource defaults update resource-stickiness=1', 'Master'],
    ['0.11.5', 'resource defaults update resource-stickiness=1', 'Promoted'],
    ['0.12.0', 'resource defaults update resource-stickiness=1', 'Promoted'],
  ])('of pcs %s', (pcs, defaults, role) => {
    const editor = editorOf({ pcs, pacemaker: '2.1.5' });
    expect(words(editor.defaults({ 'resource-stickiness': '1' }))).toBe(defaults);
    expect(words(editor.withPromoted('pgvip', 'c'))).toBe(`constraint colocation add pgvip with ${role} c INFINITY`);
    const monitor = { name: 'monitor', interval: '3s', role: 'Promoted' };
    expect(words(editor.addOperation({ id: 'p', agent: 'ocf:custom:cfpgsql' }, monitor))).toBe(
      `resource op add p monitor interval=3s role=${role}`,
    );
  });

  it.each([
    ['2.1.5', 'stonith-enabled'],
    ['3.0.1', 'stonith-enabled'],
    ['3.0.2', 'fencing-enabled'],
    ['3.1.0', 'fencing-enabled'],
  ])('of Pacemaker %s', (pacemaker, property) => {
    const set = editorOf({ pcs: '0.12.0', pacemaker }).properties({
      'stonith-enabled': 'true',
      'priority-fencing-delay': '5s',
    });
    expect(words(set)).toBe(`property set ${property}=true priority-fencing-delay=5s`);
  });

  it.each([
    [['stonith-watchdog-timeout', 'fence-reaction'], 'stonith-watchdog-timeout= fence-reaction='],
    [
      ['stonith-watchdog-timeout', 'fencing-watchdog-timeout', 'fencing-reaction'],
      'stonith-watchdog-timeout= fencing-watchdog-timeout= fencing-reaction=',
    ],
  ])('yields to the names in the CIB: %s', (stored, removed) => {
    const pairs = { 'stonith-watchdog-timeout': '', 'fence-reaction': '' };
    expect(words(editorOf({ pacemaker: '3.0.2' }).properties(pairs, stored))).toBe(`property set ${removed}`);
  });

  it('of a mixed cluster is that of the oldest Pacemaker', () => {
    const { property } = selectCommonDialect([{ pacemaker: '3.0.2' }, { pacemaker: '2.1.5' }]);
    expect(property('stonith-enabled')).toBe('stonith-enabled');
  });

  it('is not seen in what is read', () => {
    const found = parseCibConfiguration(`<cib><configuration>
      <crm_config><cluster_property_set id="a"><nvpair id="b" name="fencing-enabled" value="true"/></cluster_property_set></crm_config>
      <resources/><constraints><rsc_colocation id="c" rsc="v" with-rsc="p" with-rsc-role="Master" score="INFINITY"/></constraints>
      </configuration></cib>`);
    expect(found.properties).toEqual({ 'stonith-enabled': 'true' });
    expect(found.constraints).toMatchObject([{ 'with-rsc-role': 'Promoted' }]);
  });
});
