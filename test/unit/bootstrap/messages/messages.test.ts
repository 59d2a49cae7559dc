import { describe, expect, it } from '@jest/globals';
import { listSecrets } from '../../../../bootstrap/context.ts';
import { disableStatementLoggingSql } from '../../../../lib/postgres/sql/secret-statements.ts';
import { hashText } from '../../../../lib/host/files/transfer.ts';
import { discardingLog } from '../../../../lib/host/log.ts';
import { createPrinter } from '../../../../bootstrap/engine/output/printer.ts';
import { reportOutcome } from '../../../../bootstrap/engine/output/run-result.ts';
import type { BootstrapRunContext } from '../../../../bootstrap/request.ts';
import {
  describeAcceptableCode,
  messageTexts,
  formatMessage,
  retiredAcceptableCodes,
  translateAcceptedCode,
  type Message,
} from '../../../../region/messages.ts';
import { createVerifier, matchesVerifier } from '../../../../lib/postgres/sql/password-verifier.ts';
import { formatNewAccessFile } from '../../../../region/access/region-rules.ts';
import { formatServerSettings } from '../../../../bootstrap/server/server-settings.ts';
import { formatRolesAndDatabasesSql } from '../../../../bootstrap/database/roles.ts';
import { aContext, aFile, aSpec, PretendHosts } from '../pretend-hosts.ts';
import { parseConfigText } from '../../../../lib/postgres/settings/config-text.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';

describe('a verifier', () => {
  it('is the one PostgreSQL makes', () => {
    // Made by PostgreSQL 15: CREATE ROLE x PASSWORD 'pencil'.
    const made = createVerifier('pencil', Buffer.from('lxgAlvOnmJJgVh9C3cI1zA==', 'base64'));
    expect(made).toBe(
      'SCRAM-SHA-256$4096:lxgAlvOnmJJgVh9C3cI1zA==$/yFkdRBqM5j3NeSdO9RNBqDEKwr7h3NXM/h/T17KJl8=:Qy8Hf0hL/fHjpEwPcp/kt/0kE5JApQ+fJ5lceunT7aY=',
    );
  });

  it('verifies its password and no other', () => {
    const made = createVerifier('geheim');
    expect([
      matchesVerifier(made, 'geheim'),
      matchesVerifier(made, 'Geheim'),
      matchesVerifier('', 'geheim'),
      matchesVerifier('md5abc', 'geheim'),
    ]).toEqual([true, false, false, false]);
  });
});

describe('files of the server', () => {
  const { layout } = aContext();

  it('let in the nodes, the virtual IP and the clients, and no others', () => {
    expect(
      formatNewAccessFile(aSpec())
        .split('\n')
        .filter((line) => line !== '' && !line.startsWith('#'))
        .map((line) => line.replace(' # cfha', '')),
    ).toEqual([
      'local all postgres peer',
      'local replication postgres peer',
      'local postgres cfha_health peer',
      'host replication,postgres replicator 10.77.0.11/32 scram-sha-256',
      'host replication,postgres replicator 10.77.0.12/32 scram-sha-256',
      'host replication,postgres replicator 10.77.0.100/32 scram-sha-256',
      'host vmdb_production cloudforms 10.77.0.0/24 scram-sha-256',
    ]);
  });

  it('begin with the mark of the region', () => {
    expect(formatServerSettings(aSpec(), layout).split('\n')[0]).toBe('# cfha region dc1');
  });

  it('have the settings of the region file instead of those of cfha, quoted as the server reads them', () => {
    const settings = { wal_keep_size: '2GB', log_line_prefix: "%m it's \\ " };
    const text = formatServerSettings(aSpec({ postgres: { ...aFile.postgres, settings } }), layout);
    expect(parseConfigText(text).filter(({ name }) => name in settings)).toMatchObject([
      { name: 'wal_keep_size', value: '2GB' },
      { name: 'log_line_prefix', value: "%m it's \\ " },
    ]);
    expect(formatServerSettings(aSpec(), layout)).toContain("wal_keep_size = '1GB'");
  });

  it('hold the replication password escaped as libpq reads it', () => {
    const file = aContext().secretFiles.find(({ path }) => path.endsWith('.pgpass'));
    expect(file).toMatchObject({
      content: '*:5432:*:replicator:replica\\:tion\\\\secret\n',
      mode: '0600',
      owner: 'postgres',
    });
    expect(file?.sha256).toBe(hashText(file?.content ?? ''));
  });

  it('run in one transaction, without being logged', () => {
    const { spec, verifiers } = aContext();
    const sql = formatRolesAndDatabasesSql(spec, verifiers);
    expect(sql.startsWith(disableStatementLoggingSql)).toBe(true);
    expect(sql).toContain('COMMIT');
    expect(sql).not.toContain('secret');
  });
});

const vipUsed: Message = { code: 'VIP_USED', host: 'db1', address: '10.77.0.100' };
const named = new Proxy({}, { get: (_, name) => (name === 'part' ? 'programs' : `<${String(name)}>`) });

describe('every message', () => {
  it.each(Object.entries(messageTexts))('%s has a problem and a remedy', (_, text) => {
    const [problem, remedy] = (text as (details: object) => readonly [string, string])(named);
    expect(problem).toMatch(/[^.]$/);
    expect(remedy).toMatch(/\.$|\)\.$/);
  });

  it('starts with its host', () => {
    expect(formatMessage(vipUsed).says).toMatch(/^db1: /);
  });
});

describe('a retired code that can be accepted', () => {
  it('shares its successor with no other code, so its acceptance covers no further risk', () => {
    const successors = retiredAcceptableCodes.flatMap(translateAcceptedCode);
    expect(successors).toEqual([...new Set(successors)]);
  });

  it('is answered with its present name in --accept', () => {
    expect(describeAcceptableCode('LIBRARIES_DIFFER')).toBe('COLLATIONS_DIFFER, the present name of that code');
  });
});

function printed(json: boolean) {
  const lines = { out: '', err: '' };
  const printer = createPrinter({
    json,
    verbose: true,
    out: (text) => (lines.out += text),
    err: (text) => (lines.err += text),
  });
  return { lines, printer };
}

describe('the printer', () => {
  const context = aContext();
  const { facts } = new PretendHosts(context);
  const goals = listGoals(context).map((goal) => ({ goal, lacks: goal.lacks(facts), commands: goal.commands(facts) }));

  it.each([true, false])('prints a plan without a secret (json %s)', (json) => {
    const { lines, printer } = printed(json);
    printer.plan(goals, '+ a difference');
    expect(lines.out).toContain('a difference');
    expect(lines.out).toContain('pcs cluster setup'.split(' ').join(json ? '","' : ' '));
    for (const secret of listSecrets(context)) expect(lines.out).not.toContain(secret);
  });

  it('prints reports with their code, as text on standard error and as JSON on standard output', () => {
    const text = printed(false);
    text.printer.messages('region.yaml: no', [vipUsed]);
    expect(text.lines).toMatchObject({
      out: '',
      err: expect.stringContaining('VIP_USED: db1: another host already answers at 10.77.0.100') as unknown,
    });
    const json = printed(true);
    json.printer.messages('region.yaml: no', [vipUsed]);
    expect(JSON.parse(json.lines.out)).toMatchObject({ event: 'report', code: 'VIP_USED', host: 'db1' });
  });

  it('prints the remedy once for the same finding on several hosts', () => {
    const { lines, printer } = printed(false);
    printer.messages('no', [{ code: 'CLOCK_NOT_KEPT', host: 'db1' }, vipUsed, { code: 'CLOCK_NOT_KEPT', host: 'db2' }]);
    expect(lines.err).toMatch(/CLOCK_NOT_KEPT: db1.*\n {2}CLOCK_NOT_KEPT: db2/);
    expect(lines.err.match(/--accept/g)).toHaveLength(1);
  });

  it('says with which flag a finding may be accepted, and only then', () => {
    const { lines, printer } = printed(false);
    printer.messages('region.yaml: no', [{ code: 'CLOCK_NOT_KEPT', host: 'db1' }, vipUsed]);
    expect(lines.err.match(/--accept [A-Z_]+/g)).toEqual(['--accept CLOCK_NOT_KEPT']);
  });

  it.each([
    [false, 'wait\n'],
    [true, ''],
  ])('prints a hint on standard error, and only as text (json %s)', (json, err) => {
    const { lines, printer } = printed(json);
    printer.hint('wait');
    expect(lines).toEqual({ out: '', err });
  });

  it.each([
    [1, /^.*runs cfha confirm-off.*\nNext, check that a failover would work: cfha verify dc1.yaml --static\n$/],
    [0, /^$/],
  ])('names the next command only after a change (%d executed)', async (executed, err) => {
    const { lines, printer } = printed(false);
    const status = {
      code: 3,
      not_writable: null,
      problems: [],
      warnings: [{ code: 'BACKUP_OLD', says: 'none' }],
      todo: 'take one',
    };
    const hosts = { run: () => Promise.resolve({ stdout: JSON.stringify(status) }) };
    const run = { request: { printer, file: { name: 'dc1.yaml' } }, hosts, context, log: discardingLog };
    expect(
      await reportOutcome(run as unknown as BootstrapRunContext, { ended: 'done', facts, executed, waiting: [] }),
    ).toBe(0);
    expect(lines.err).toMatch(err);
    expect(lines.out).toMatch(executed === 0 ? /already/ : /configured.*BACKUP_OLD.*To do: take one/);
  });

  it('prints problems by path', () => {
    const { lines, printer } = printed(false);
    printer.problems('region.yaml', [{ path: 'vip.prefix', given: '99', expected: 'a whole number from 8 to 30' }]);
    expect(lines.err).toBe(
      'region.yaml: 1 problem; nothing was done\n  vip.prefix: given 99; expected a whole number from 8 to 30\n',
    );
  });
});
