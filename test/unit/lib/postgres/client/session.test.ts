import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals';
import { getOwnIdentity } from '../../../../../lib/host/identity.ts';
import { createPersistentSession } from '../../../../../lib/postgres/client/persistent-session.ts';
import { query, type ConnectionTarget } from '../../../../../lib/postgres/client/session.ts';
import { int16, int32, message, ready, text, welcome } from '../../../../harness/postgres/wire.ts';

let folder: string;
let server: Server | undefined;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'cfha-session-'))));
afterEach(() => {
  server?.close();
  server = undefined;
  rmSync(folder, { recursive: true });
});

const column = (name: string, type: number): Buffer =>
  message('T', int16(1), text(name), int32(0), int16(0), int32(type), int16(-1), int32(-1), int16(0));
const row = (value: string): Buffer => message('D', int16(1), int32(Buffer.byteLength(value)), Buffer.from(value));
const done = message('C', text('SELECT 1'));
const answer = (value: string, type = 25): Buffer => Buffer.concat([column('c', type), row(value), done, ready]);
const refusal = (code: string): Buffer =>
  message('E', text('SFATAL'), text('VFATAL'), text(`C${code}`), text('Mnein'), Buffer.from([0]));

/** The parameters of a start-up packet. */
type Startup = Readonly<Record<string, string>>;

function readStartup(data: Buffer): Startup {
  const words = data.subarray(8).toString().split('\0');
  return Object.fromEntries(
    words.flatMap((word, n) => (n % 2 === 0 && word !== '' ? [[word, words[n + 1] ?? '']] : [])),
  );
}

/** Starts a server that sends `greeting` and then answers queries. Returns the start-up parameters of each session. */
async function startServer(
  greeting: (startup: Startup) => Buffer,
  answering: (socket: Socket) => void = (socket) => void socket.write(answer('x')),
): Promise<readonly Startup[]> {
  const startups: Startup[] = [];
  server = createServer((socket) => {
    socket.unref().on('error', () => undefined);
    socket.once('data', (data) => {
      const startup = readStartup(typeof data === 'string' ? Buffer.from(data) : data);
      startups.push(startup);
      socket.write(greeting(startup));
      socket.on('data', (request) => (request[0] === 'Q'.charCodeAt(0) ? answering(socket) : socket.end()));
    });
  });
  await new Promise<void>((resolve) => server?.listen(join(folder, '.s.PGSQL.5432'), resolve));
  return startups;
}

const target = (more: Partial<ConnectionTarget> = {}): ConnectionTarget => ({
  host: folder,
  port: 5432,
  user: 'u',
  database: 'd',
  as: getOwnIdentity(),
  timeoutMs: 5000,
  ...more,
});
const ask = (more?: Partial<ConnectionTarget>) =>
  query(target(more), (rows) => (rows.length === 0 ? 'select' : undefined));

describe('a session', () => {
  it('sets everything that its answers depend on when it starts', async () => {
    const sessions = await startServer(() => welcome);
    expect(await ask({ owner: true })).toEqual([{ rows: [{ c: 'x' }] }]);
    const options = sessions[0]?.['options'] ?? '';
    for (const set of [
      'search_path=',
      'role=none',
      String.raw`default_transaction_isolation=read\ committed`,
      'default_transaction_read_only=off',
      'default_transaction_deferrable=off',
      'statement_timeout=5000',
      'lock_timeout=0',
      'row_security=on',
      'lc_messages=C',
    ])
      expect(`${options} `).toContain(`-c ${set} `);
  });

  it('uses the server’s settings for an administrator’s query, except the time limit', async () => {
    const sessions = await startServer(() => welcome);
    await ask({ settings: 'of the server', owner: true });
    expect(sessions[0]?.['options']).toBe('-c statement_timeout=5000');
  });

  it('starts without a language if the role may not set it', async () => {
    const sessions = await startServer(({ options = '' }) =>
      options.includes('lc_messages') ? refusal('42501') : welcome,
    );
    expect(await ask({ owner: true })).toEqual([{ rows: [{ c: 'x' }] }]);
    expect(sessions).toHaveLength(2);
  });

  it.each(['3D000', '55000', '28000', '42501'])('tries the other database once after %s', async (code) => {
    const sessions = await startServer(({ database }) => (database === 'template1' ? welcome : refusal(code)));
    expect(await ask({ database: 'postgres', otherDatabase: 'template1' })).toEqual([{ rows: [{ c: 'x' }] }]);
    expect(sessions.map(({ database }) => database)).toEqual(['postgres', 'template1']);
  });

  it('fails if both databases refuse it', async () => {
    const sessions = await startServer(() => refusal('3D000'));
    expect(await ask({ otherDatabase: 'template1', owner: true })).toMatchObject([{ failure: { kind: 'refused' } }]);
    expect(sessions).toHaveLength(2);
  });
  it.each([
    ['57P03', 'starting'],
    ['53300', 'full'],
    ['28P01', 'refused'],
  ])('is not retried after %s', async (code, kind) => {
    const sessions = await startServer(() => refusal(code));
    expect(await ask({ otherDatabase: 'template1', owner: true })).toMatchObject([{ failure: { kind } }]);
    expect(sessions).toHaveLength(1);
  });
});

describe('a hostile server', () => {
  it.each<readonly [string, Buffer]>([
    [
      'a column that is larger than its message',
      Buffer.concat([column('c', 25), message('D', int16(1), int32(9999), text('x'))]),
    ],
    [
      'a row of more columns than there are',
      Buffer.concat([column('c', 25), message('D', int16(99), int32(1), text('x')), ready]),
    ],
    ['an answer to nothing', Buffer.concat([ready, row('x')])],
    ['something else', Buffer.from('HTTP/1.1 200 OK\r\n\r\n'.repeat(20))],
  ])('that sends %s ends the session, not the process', async (_, data) => {
    await startServer(
      () => welcome,
      (socket) => void socket.write(data, () => socket.end()),
    );
    const [result] = await ask({ timeoutMs: 1000 });
    if (result !== undefined && 'failure' in result) expect(result.failure.message).not.toBe('');
    else expect(result?.rows.length ?? 0).toBeLessThan(2);
  });

  it('that never ends its answer is disconnected at the size limit', async () => {
    await startServer(
      () => welcome,
      (socket) => {
        socket.write(Buffer.concat([column('c', 25), Buffer.from('D'), int32(300 * 1024 * 1024)]));
        const flood = (): void => {
          while (!socket.destroyed && socket.write(Buffer.alloc(65_536))) continue;
        };
        socket.on('drain', flood);
        flood();
      },
    );
    const [result] = await ask({ maxBytes: 1024 * 1024, timeoutMs: 20_000 });
    expect(result).toEqual({ failure: { kind: 'failed', message: 'the server sent more than 1 MB' } });
  });

  it('that stops answering is disconnected after the time limit', async () => {
    await startServer(
      () => welcome,
      () => undefined,
    );
    expect(await ask({ timeoutMs: 50 })).toMatchObject([{ failure: { kind: 'hung' } }]);
  });

  it.each([
    [1114, 'not a date'],
    [114, '{"cut'],
    [1007, '{1,2'],
    [17, '\\x0'],
    [20, '9007199254740993'],
  ])('that declares a text as type %d has it read as text', async (type, value) => {
    await startServer(
      () => welcome,
      (socket) => void socket.write(answer(value, type)),
    );
    expect(await ask()).toEqual([{ rows: [{ c: value }] }]);
  });

  it('that answers twice has its last answer read', async () => {
    const twice = Buffer.concat([column('c', 25), row('a'), done, column('c', 25), row('b'), done, ready]);
    await startServer(
      () => welcome,
      (socket) => void socket.write(twice),
    );
    expect(await ask()).toEqual([{ rows: [{ c: 'b' }] }]);
  });
});

describe('a server that requests a password', () => {
  const inClearText = message('R', int32(3));
  const asMd5 = message('R', int32(5), Buffer.from('salt'));

  /** Returns what the client has sent after its start-up packet. */
  async function answered(
    greeting: Buffer,
    more: Partial<ConnectionTarget>,
  ): Promise<{ sent: string; result: unknown }> {
    let sent = '';
    server = createServer((socket) => {
      socket.unref().on('error', () => undefined);
      socket.once('data', () => {
        socket.write(greeting);
        socket.on('data', (data) => (sent += data.toString('latin1')));
      });
    });
    await new Promise<void>((resolve) => server?.listen(join(folder, '.s.PGSQL.5432'), resolve));
    const [result] = await ask({ password: 'geheim', timeoutMs: 500, ...more });
    return { sent, result };
  }

  it.each<readonly [string, Buffer, Partial<ConnectionTarget>]>([
    ['clear text', inClearText, {}],
    ['clear text', inClearText, { passwords: 'md5' }],
    ['md5', asMd5, {}],
    ['clear text in the middle of a session', Buffer.concat([welcome, inClearText]), {}],
  ])('%s receives none, and the error names the server', async (_, greeting, more) => {
    const { sent, result } = await answered(greeting, more);
    expect(sent).not.toMatch(/geheim|md5/);
    expect(result).toMatchObject({
      failure: { kind: 'insecure', message: expect.stringContaining(`${folder} port 5432 asks for the password`) },
    });
  });

  it('as md5 hash receives one where that is permitted', async () => {
    const { sent } = await answered(asMd5, { passwords: 'md5' });
    expect(sent).toMatch(/^p\0\0\0\x28md5[0-9a-f]{32}\0/);
  });
});

describe('a statement without an answer', () => {
  it('is not sent a third time until the server answers, and holds back no other statement', async () => {
    const waiting: Socket[] = [];
    let isHung = true;
    await startServer(
      () => welcome,
      (socket) => (isHung ? void waiting.push(socket) : void socket.write(answer('x'))),
    );
    const giveUp = () => ask({ timeoutMs: 20, connectMs: 60_000 });
    for (let n = 0; n < 4; n++) expect(await giveUp()).toMatchObject([{ failure: { kind: 'hung' } }]);
    while (waiting.length < 2) await setImmediate();
    isHung = false;
    expect(await query(target(), ({ length }) => ['select 2'][length])).toEqual([{ rows: [{ c: 'x' }] }]);
    expect(await ask()).toEqual([{ failure: { kind: 'hung', message: expect.stringContaining('2 earlier runs') } }]);
    expect(waiting).toHaveLength(2);
    await Promise.all(
      waiting.map((socket) => (socket.write(answer('late')), new Promise((closed) => socket.once('close', closed)))),
    );
    expect(await ask()).toEqual([{ rows: [{ c: 'x' }] }]);
  });
});

describe('a login without an answer', () => {
  it('still shows that the server is alive while further logins are held back', async () => {
    const signal = new AbortController();
    const startups = await startServer(() => message('R', int32(0)));
    const isHeldBack = async (onAnswer: () => void) =>
      JSON.stringify(await ask({ connectMs: 100, signal: signal.signal, onAnswer })).includes('earlier logins');
    while (!(await isHeldBack(() => undefined))) continue;
    const [sent, onAnswer] = [startups.length, jest.fn()];
    expect([await isHeldBack(onAnswer), onAnswer.mock.calls.length, startups.length]).toEqual([true, 1, sent]);
    signal.abort();
  });
});

describe('a persistent session', () => {
  it('applies the size limit to each answer', async () => {
    const sessions = await startServer(
      () => welcome,
      (socket) => void socket.write(answer('x'.repeat(600))),
    );
    const persistent = createPersistentSession(target({ maxBytes: 1000 }));
    for (let n = 0; n < 5; n++) expect(await persistent.ask('select')).toHaveProperty('rows');
    persistent.end();
    expect(sessions).toHaveLength(1);
  });

  it('reconnects when the server has ended it', async () => {
    const sessions = await startServer(
      () => welcome,
      (socket) => void socket.write(refusal('57P01'), () => socket.end()),
    );
    const persistent = createPersistentSession(target());
    for (let n = 0; n < 2; n++) expect(await persistent.ask('select')).toMatchObject({ failure: { kind: 'hung' } });
    expect(sessions).toHaveLength(2);
  });
});
