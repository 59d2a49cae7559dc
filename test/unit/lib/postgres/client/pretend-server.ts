// A server that speaks enough of PostgreSQL's protocol to answer each query with one row.
// https://www.postgresql.org/docs/current/protocol-message-formats.html
import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { int16, int32, message, ready, text, welcome } from '../../../../harness/postgres/wire.ts';

type Value = string | number | boolean | null;
export type Answer = Readonly<Record<string, Value>> | { readonly sqlState: string };

/** The type's number in pg_type. */
const typeOf = (value: Value): number => (typeof value === 'boolean' ? 16 : typeof value === 'number' ? 23 : 25);
const wireText = (value: Value): string => (typeof value === 'boolean' ? (value ? 't' : 'f') : String(value));

function answerMessages(answer: Answer): Buffer {
  if ('sqlState' in answer)
    return message(
      'E',
      text('SFATAL'),
      text('VFATAL'),
      text(`C${String(answer.sqlState)}`),
      text('Mno'),
      Buffer.from([0]),
    );
  const columns = Object.entries(answer);
  const heads = columns.map(([name, value]) =>
    Buffer.concat([text(name), int32(0), int16(0), int32(typeOf(value)), int16(-1), int32(-1), int16(0)]),
  );
  const cells = columns.map(([, value]) =>
    value === null
      ? int32(-1)
      : Buffer.concat([int32(Buffer.byteLength(wireText(value))), Buffer.from(wireText(value))]),
  );
  const count = int16(columns.length);
  return Buffer.concat([
    message('T', count, ...heads),
    message('D', count, ...cells),
    message('C', text('SELECT 1')),
    ready,
  ]);
}

/** Serves on the socket of port 5432 in a directory. A start of a session with `sqlState` fails with it. */
export async function servePostgres(directory: string, answer: Answer): Promise<Server> {
  const refusal = 'sqlState' in answer ? answerMessages(answer) : undefined;
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.once('data', () => {
      socket.write(refusal ?? welcome);
      socket.on('data', (request) =>
        request[0] === 'Q'.charCodeAt(0) ? void socket.write(answerMessages(answer)) : void socket.end(),
      );
    });
  });
  await new Promise<void>((resolve) => server.listen(join(directory, '.s.PGSQL.5432'), resolve));
  return server;
}
