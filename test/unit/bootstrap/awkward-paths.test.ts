// Finds a path that is pasted without quotes into a script, a file or an argument. Every kind of quoting changes the
// path of this test.
import { expect, it } from '@jest/globals';
import type { RegionContext } from '../../../bootstrap/context.ts';
import type { Goal } from '../../../bootstrap/engine/goal.ts';
import { listGoals } from '../../../bootstrap/plan.ts';
import { parseJson } from '../../../lib/json.ts';
import { buildMemberLook } from '../../../sites/bootstrap/look.ts';
import { listPairGoals } from '../../../sites/bootstrap/plan.ts';
import { awkwardName } from '../../harness/bootstrap/awkward-paths.ts';
import { aPairContext, aSitesFile, bareFacts } from '../sites/bootstrap/pretend-pair.ts';
import { aContext, aFile, aSpec, PretendHosts } from './pretend-hosts.ts';
import { buildLookRequest } from '../../../bootstrap/look/look-request.ts';

const folder = `/srv/${awkwardName}`;
const path = String.raw`${RegExp.escape(folder)}[\w./-]*`;
const wholeArgumentPattern = new RegExp(String.raw`^([\w-]+=)?${path}$`);
/** The lines of wal.conf, global.yaml and logrotate, which need no escapes. */
const literalLinePattern = new RegExp(String.raw`^((directory|data) = ${path}| +\w+: ${path}|"${path}" \{)$`);

function expectQuotedPaths(texts: readonly string[]): void {
  expect(texts.filter((text) => text.includes('büro')).length).toBeGreaterThan(10);
  const unquoted = texts
    .filter((text) => !wholeArgumentPattern.test(text) && parseJson(text) === undefined)
    .flatMap((text) => text.split('\n'))
    .filter((line) => line.includes(folder) && !literalLinePattern.test(line));
  expect([...new Set(unquoted)]).toEqual([]);
}

function listCommandTexts<F>(goals: readonly Goal<F>[], facts: F): string[] {
  return goals
    .flatMap((goal) => goal.commands(facts))
    .flatMap(({ run, input = '', inputFrom }) => [...run, input, ...(inputFrom?.run ?? [])]);
}

function listScripts(context: RegionContext): string[] {
  return [JSON.stringify(buildLookRequest(context.spec, context.layout))];
}

const server = { address: '10.77.0.50', user: 'mover', password: { env: 'PASSWORD' } };

it.each([
  undefined,
  { in_place: true },
  { clone: server },
  { dump: server },
  { tar: `${folder}/old.tar` },
  { dump_file: `${folder}/old.dump` },
  { upgrade: { data: `${folder}/old`, programs: `${folder}/bin` } },
  { backup: { directory: `${folder}/former` } },
])('a region with the source %j quotes its paths', (source) => {
  const archive = { directory: `${folder}/wal`, mount: { from: 'filer:/wal' }, space: '1GB' };
  const spec = aSpec({
    postgres: { ...aFile.postgres, source, archive, data: `${folder}/data`, log: { rotate: 'logrotate' } },
    storage: { device: '/dev/sdb', mount: folder },
    agent: { parameters: { logfile: `${folder}/log` } },
    monitoring: { allow: ['10.78.0.0/24'], tls: { cert: `${folder}/cert` }, events: { command: `${folder}/tell` } },
    backup: {},
  });
  const context = aContext(spec);
  expectQuotedPaths([
    ...listScripts(context),
    ...listCommandTexts(listGoals(context), new PretendHosts(context).facts),
  ]);
});

it('a pair of sites quotes its paths', () => {
  const context = aPairContext({
    archive: { write: `${folder}/wal`, read: `${folder}/mirror` },
    postgres: { ...aSitesFile.postgres, data: `${folder}/data` },
  });
  expectQuotedPaths([
    buildMemberLook(context, 'db1').input,
    ...listCommandTexts(listPairGoals(context), bareFacts(context)),
  ]);
});

it.each([
  ['/srv/"a"', /pg_ctl/],
  ['/srv/$HOME', /pg_ctl/],
  ['/srv/a*', /without \*/],
  ['/srv/a /b', /between two words/],
  ['/srv/a\u00a0b', /U\+00A0/],
  ['/srv/a\u200bb', /U\+200B/],
  ['/srv/../etc', /no component/],
])('the data directory %j is refused with the cause', (data, cause) => {
  expect(() => aSpec({ postgres: { ...aFile.postgres, data } })).toThrow(cause);
});

it('an archive in which no backup could be verified is refused', () => {
  expect(() => aSpec({ postgres: { ...aFile.postgres, archive: { directory: '/srv/"a"' } } })).toThrow(
    'pg_verifybackup',
  );
});
