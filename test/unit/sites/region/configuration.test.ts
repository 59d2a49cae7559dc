import { readFileSync } from 'node:fs';
import { describe, expect, it } from '@jest/globals';
import { stringify } from 'yaml';
import { parseCibConfiguration } from '../../../../lib/pacemaker/cib/configuration.ts';
import { buildRegionView } from '../../../../lib/pacemaker/cib/region-view.ts';
import { parseCib } from '../../../../lib/pacemaker/cib/sections.ts';
import { requireTicketArgv, setUpstreamArgv } from '../../../../lib/pacemaker/cib/site-role.ts';
import { parsePairSpec } from '../../../../sites/config/pair-file.ts';
import { pairSchema } from '../../../../sites/config/schema.ts';
import { summarizeRegion } from '../../../../sites/region/cluster.ts';
import { listRegionDifferences, removeTicketRequirement } from '../../../../sites/region/membership.ts';
import { aGlobalFile } from '../pretend-sites.ts';

const nodes = [
  { host: 'db1', address: '10.77.0.11' },
  { host: 'db2', address: '10.77.0.12' },
];
const file = {
  ...aGlobalFile,
  archive: undefined,
  second: { host: 'db3', address: '10.77.0.13' },
  first: { host: 'dc1', address: '10.77.0.100', nodes },
  postgres: { ...aGlobalFile.postgres, data: '/var/lib/postgresql/15/main' },
};

describe('global.yaml with a region', () => {
  const listProblems = (changes: object) => {
    const read = parsePairSpec(stringify({ ...file, ...changes }));
    return 'problems' in read ? read.problems.map(({ path }) => path) : [];
  };
  it.each([
    [{}, []],
    [{ witnesses: undefined }, ['witnesses']],
    [{ archive: aGlobalFile.archive }, ['archive']],
    [{ first: { ...file.first, nodes: nodes.slice(1) } }, ['first.nodes']],
    [
      { first: { ...file.first, nodes: [nodes[0], { host: 'db1', address: '10.77.0.21' }] } },
      ['first.nodes[1].host', 'first.nodes[1].address'],
    ],
    [{ first: { ...file.first, address: '10.77.0.11' } }, ['first.nodes[0].address']],
  ])('%j', (changes, paths) => expect(listProblems(changes)).toEqual(paths));
});

const recorded = readFileSync('test/recordings/cibadmin/2.1.5/region.xml', 'utf8');
const findXml = (argv: readonly string[]): string => (argv.at(-1) ?? '').replace('--xml-text=', '');
const waiting = recorded.replace('</constraints>', `${findXml(requireTicketArgv('postgresql-clone', 'Promoted'))}$&`);
const leading = waiting.replace('</status>', '<tickets><ticket_state id="cfha-site" granted="true"/></tickets>$&');
const upstream = findXml(setUpstreamArgv('postgresql', '10.77.0.13')).replace(/^<primitive.*?>/, '');
const following = waiting.replace(/<\/primitive>(?=(?:(?!<primitive)[^])*<\/clone>)/, upstream);
const readView = (xml: string) => buildRegionView(parseCib(xml), undefined);

describe('the CIB of a region', () => {
  it('shows its role in the pair', () => {
    expect([recorded, waiting, leading, following].map((xml) => readView(xml).siteRole)).toEqual([
      undefined,
      'waiting',
      'leading',
      'following',
    ]);
    expect([leading, following].map((xml) => parseCibConfiguration(xml).followsSite)).toEqual([undefined, true]);
  });

  it('shows a switchover only to the other nodes', () => {
    const marked = following.replace(
      /<instance_attributes id="status-1">/,
      '$&<nvpair id="m" name="cfha-site-switchover" value="yes"/>',
    );
    expect(['db1', 'db2'].map((node) => summarizeRegion(readView(marked), node).switchingNode)).toEqual([
      undefined,
      'db1',
    ]);
  });

  it('is compared with global.yaml before an installation', () => {
    const compare = (xml: string, changes: object) =>
      listRegionDifferences(readView(xml), { site: 'first', spec: pairSchema.parse({ ...file, ...changes }) });
    expect([...compare(recorded, {}), ...compare(following, {})]).toEqual([]);
    const first = { host: 'dc1', address: '10.77.0.99', nodes: [nodes[0], { host: 'db7', address: '10.77.0.17' }] };
    expect(compare(recorded, { first, postgres: aGlobalFile.postgres })).toEqual([
      expect.stringMatching(/^first.nodes differs.*list db1, db2$/),
      expect.stringContaining('master_ip=10.77.0.100'),
      expect.stringContaining('pgdata=/var/lib/postgresql/15/main'),
    ]);
  });
});

it('a node without its cluster is not removed from the pair', async () => {
  const exec = () => Promise.resolve({ code: 102, stdout: '', stderr: 'Signon to CIB failed' });
  const removal = removeTicketRequirement({ site: 'first', spec: pairSchema.parse(file), exec });
  await expect(removal).rejects.toThrow('run pcs cluster start, then this command again');
});
