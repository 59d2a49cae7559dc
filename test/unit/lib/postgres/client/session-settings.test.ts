import { describe, expect, it } from '@jest/globals';
import {
  formatSessionOptions,
  formatPgOptionsAssignment,
  addFixedSettings,
} from '../../../../../lib/postgres/client/session-settings.ts';

describe('the settings of a session', () => {
  it('are options, whose blanks and backslashes are escaped', () => {
    const settings = { search_path: '', a: 'read committed', b: 'x\\y', c: undefined };
    expect(formatSessionOptions(settings)).toBe(String.raw`-c search_path= -c a=read\ committed -c b=x\\y`);
  });

  it('come after those of a connection string, so that they override them', () => {
    const { options, host } = addFixedSettings({
      host: 'db1',
      options: '-c search_path=evil -c wal_sender_timeout=5s',
    });
    expect(host).toBe('db1');
    expect(options).toMatch(/^-c search_path=evil -c wal_sender_timeout=5s -c search_path= /);
    expect(options).toContain(String.raw`-c default_transaction_isolation=read\ committed`);
  });

  it('set the language only for the server’s owner, because any other role would be refused', () => {
    expect(formatPgOptionsAssignment()).toContain('-c lc_messages=C');
    expect(addFixedSettings({}).options).not.toContain('lc_messages');
  });

  it('can leave the value of the server', () => {
    expect(formatPgOptionsAssignment({ default_transaction_read_only: undefined })).not.toContain('read_only');
  });
});
