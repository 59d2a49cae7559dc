import { describe, expect, it } from '@jest/globals';
import { describeSessionFailure, readSqlState } from '../../../../../lib/postgres/client/failure.ts';
import { InvalidServerDataError } from '../../../../../lib/postgres/client/socket/guarded-socket.ts';

const fromServer = (code: string, message: string) => Object.assign(new Error(message), { code, severity: 'FATAL' });
const fromSystem = (code: string) => Object.assign(new Error(code), { code });

describe('the failure of a session', () => {
  it.each([
    ['57P03', 'das Datenbanksystem startet', 'starting'],
    ['57P03', 'das Datenbanksystem fährt herunter', 'starting'],
    ['57P03', 'the database system is shutting down', 'starting'],
    ['57014', 'storniere Anfrage wegen Zeitüberschreitung der Anfrage', 'hung'],
    ['57P01', 'Verbindung wird abgebrochen aufgrund von Anweisung des Administrators', 'hung'],
    ['55P03', 'annulation de la requête à cause du délai écoulé pour l’obtention des verrous', 'hung'],
    ['53300', 'tut mir leid, schon zu viele Verbindungen', 'full'],
    ['28P01', 'Passwort-Authentifizierung für Benutzer »postgres« fehlgeschlagen', 'refused'],
    ['0A000', 'kann serialisierbaren Modus nicht in einem Hot Standby verwenden', 'failed'],
    // Messages of pg or libpq from a server whose SQLSTATE means something else.
    ['42501', 'timeout expired', 'failed'],
    ['P0001', 'Connection terminated unexpectedly', 'failed'],
  ])('is recognised by SQLSTATE %s in any language: %s', (code, message, kind) => {
    expect(describeSessionFailure(fromServer(code, message))).toMatchObject({ kind, message });
  });

  it.each([
    [fromSystem('ENOENT'), 'absent'],
    [fromSystem('ECONNREFUSED'), 'absent'],
    [fromSystem('ECONNRESET'), 'hung'],
    [new Error('timeout expired'), 'hung'],
    [new Error('Query read timeout'), 'hung'],
    [new Error('Connection terminated unexpectedly'), 'hung'],
    [new InvalidServerDataError('the server sent more than 16 bytes'), 'failed'],
    [new Error('SASL: SCRAM-SERVER-FIRST-MESSAGE: client password must be a string'), 'refused'],
  ])('is recognised by the error of the system or of pg: %s', (error, kind) => {
    expect(describeSessionFailure(error).kind).toBe(kind);
    expect(readSqlState(error)).toBeUndefined();
  });

  it('has one line of limited length without terminal control characters', () => {
    const { message } = describeSessionFailure(fromServer('XX000', `a\nb\u001b[2J\u202e${'c'.repeat(10_000)}`));
    expect(message).toMatch(/^a b \[2J c+…$/);
    expect(message.length).toBeLessThanOrEqual(500);
  });
});

it.each([
  ['58P01', 'dfmgr.c', 'could not access file "pg_x/gone"', 'settings'],
  ['42501', 'aclchk.c', 'permission denied for function pg_control_system', 'privilege'],
  ['58P01', 'relmapper.c', 'could not open file "global/pg_filenode.map"', undefined],
  ['42501', 'md.c', 'konnte Datei »base/5/1259« nicht öffnen: Read-only file system', undefined],
  ['XX001', 'bufmgr.c', 'invalid page', undefined],
  ['57P03', 'postmaster.c', 'the database system is starting up', undefined],
])('%s from %s (%s) is a lockout by: %s', (code, file, message, lockout) =>
  expect(describeSessionFailure(Object.assign(fromServer(code, message), { file })).lockout).toBe(lockout),
);
