import { describe, expect, it } from '@jest/globals';
import { findOuterConfig, findStalePath } from '../../../../operate/update/configuration.ts';

describe('when the data move from /pg/15/main to /pg/18/main', () => {
  const [inner, outer] = ['/pg/15/main/postgresql.conf', '/etc/pg/postgresql.conf'];
  const judge = (file: string, line: string) => findStalePath(file, `\n${line}\n`, ['/pg/15/main', '/pg/18/main']);

  it.each([
    [inner, "data_directory = '/pg/15/main'"],
    [outer, "data_directory = '/pg/15/main'"],
    [inner, "hba_file = '/pg/15/main/pg_hba.conf'"],
    [inner, "ssl_key_file = '../server.key'"],
    [inner, "include = '../site.conf'"],
    [outer, "include_dir = '../../pg/15/main/conf.d'"],
  ])('%s must not have %s', (file, line) => expect(judge(file, line)).toBe(`${file}:2 has ${line}`));

  it.each([
    [inner, "#data_directory = '/pg/15/main'"],
    [inner, "include_dir = 'conf.d'"],
    [inner, "include = '../../site.conf'"],
    [inner, "include = '/pg/15/main.conf'"],
    [outer, "include = '../site.conf'"],
    [outer, "ssl_key_file = 'server.key'"],
    [inner, "cluster_name = '/pg/15/main'"],
  ])('%s may have %s', (file, line) => expect(judge(file, line)).toBeUndefined());
});

it('a configuration file stays in its place only if it is outside the data directory', () => {
  expect(findOuterConfig('/pg/main/postgresql.conf', '/pg/main')).toBeUndefined();
  expect(findOuterConfig('/pg/main.conf', '/pg/main')).toBe('/pg/main.conf');
  expect(() => findOuterConfig('/pg/main/other.conf', '/pg/main')).toThrow('Rename the file');
});
