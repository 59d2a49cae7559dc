// cfha's readers of pg_hba.conf and postgresql.conf against PostgreSQL's views of the same files.
import assert from 'node:assert/strict';
import { appendFileSync, writeFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { parseAccessFile, type AccessRule } from '../../../../region/access/access-file.ts';
import { decodeLosslessly, encodeLosslessly } from '../../../../lib/host/files/lossless-text.ts';
import { parseAddressRange } from '../../../../lib/host/network/address.ts';
import { parseConfigText } from '../../../../lib/postgres/settings/config-text.ts';
import { asSuperuser, create, type Server } from '../../../harness/bootstrap/server.ts';
import { accessLine, settingLine } from '../../../harness/postgres/file-texts.ts';
import type { Case } from '../../../harness/suite/case.ts';

/** Returns the rows of a query, with their bytes that are not UTF-8. */
async function selectRows<Row>(server: Server, query: string): Promise<readonly Row[]> {
  const hex = await asSuperuser(server, `SELECT encode(textsend(json_agg(r)::text), 'hex') FROM (${query}) r`);
  return JSON.parse(decodeLosslessly(Buffer.from(hex.trim(), 'hex'))) as Row[];
}

/** The view shows neither the quotes of a keyword nor a prefix length. */
function toComparable({ type, databases, roles, address = '', method, options }: AccessRule): unknown {
  const bare = (name: string): string => name.replace(/^"(.*)"$/, '$1');
  return [type, databases.map(bare), roles.map(bare), parseAddressRange(address) ?? bare(address), method, options];
}

const rulesQuery = `SELECT line_number AS line, coalesce(type, '') AS type, database AS databases, user_name AS roles,
  concat_ws('/', address, netmask) AS address, auth_method AS method, coalesce(options, '{}') AS options FROM pg_hba_file_rules`;

async function compareAccessFile(server: Server): Promise<void> {
  const { accessFile, layout } = await create(server);
  const text = (await fc.sample(accessLine, { seed: 1, numRuns: 2000 })).join('\n');
  writeFileSync(accessFile.path, encodeLosslessly(text));
  const rows = await selectRows<AccessRule & { line: number }>(server, rulesQuery);
  const records = parseAccessFile(text, layout.version).filter(({ rule }) => rule !== undefined);
  assert.deepEqual(
    records.map(({ line }) => line),
    rows.map(({ line }) => line),
  );
  const valid = rows.filter(({ type }) => type !== '');
  assert.ok(valid.length > 500);
  for (const row of valid) {
    const record = records.find(({ line }) => line === row.line);
    assert.ok(typeof record?.rule === 'object', `line ${String(row.line)}`);
    assert.deepEqual([record.text, toComparable(record.rule)], [record.text, toComparable(row)]);
  }
}

const settingsQuery = `SELECT lower(name COLLATE "C") AS name, setting AS value, substring(sourcefile FROM '[0-9]+$')::int AS line
  FROM pg_file_settings WHERE sourcefile ~ '/line[0-9]+$' AND name IS NOT NULL`;

async function compareSettings(server: Server): Promise<void> {
  const { data } = (await create(server)).layout;
  const lines = (await fc.sample(settingLine, { seed: 1, numRuns: 2000 })).map((line) =>
    decodeLosslessly(encodeLosslessly(line)),
  );
  // The view abandons a file at its first error, so each line is a file.
  for (const [index, line] of lines.entries()) {
    writeFileSync(`${data}/line${String(index + 1)}`, encodeLosslessly(line));
    appendFileSync(`${data}/postgresql.conf`, `include line${String(index + 1)}\n`);
  }
  assert.deepEqual(parseConfigText(lines.join('\n')), await selectRows(server, settingsQuery));
}

export const readerCases: readonly Case<Server>[] = [
  {
    name: 'PostgreSQL and cfha read the same rules in random lines of pg_hba.conf',
    level: 'release',
    play: compareAccessFile,
  },
  { name: 'PostgreSQL and cfha read the same settings in random lines', level: 'full', play: compareSettings },
];
