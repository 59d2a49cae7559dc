// pg_database keeps a name in the encoding of the database in which it was typed, and a login must send exactly these
// bytes (postinit.c, GetDatabaseTuple). cfha reads the names in the database postgres, converted to UTF-8. They differ
// if postgres has another encoding.
import type { Writable } from 'node:stream';
import { quoteLiteral } from '../sql/quoting.ts';

/** ASCII is the same in each encoding of a server. */
export const dependsOnEncoding = (name: string): boolean => /\P{ASCII}/u.test(name);

export const formatStoredNameSql = (name: string): string =>
  `select encode(convert_to(datname, 'SQL_ASCII'), 'hex') as name from pg_database where datname = ${quoteLiteral(name)}`;

const protocolVersion = 0x0003_0000;

/** Replaces pg's StartupMessage, which can only hold UTF-8. */
export function logInWithStoredName(connection: { readonly stream: Writable }, database: Buffer | undefined): void {
  if (database === undefined) return;
  const startup = (parameters: Readonly<Record<string, string>>): void => {
    const words = [...Object.entries({ ...parameters, database, client_encoding: 'UTF8' }).flat(), ''];
    const message = Buffer.concat([Buffer.alloc(8), ...words.flatMap((word) => [Buffer.from(word), Buffer.of(0)])]);
    message.writeInt32BE(message.length, 0);
    message.writeInt32BE(protocolVersion, 4);
    connection.stream.write(message);
  };
  Object.assign(connection, { startup });
}
