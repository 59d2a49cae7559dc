// The build runs the agent's monitor before it takes the start-up snapshot (cli/entry.ts). That run is called the
// rehearsal. This file simulates what the agent then needs: a data directory, a postmaster, a PostgreSQL that answers
// two queries, and a cibadmin.
// https://www.postgresql.org/docs/current/protocol-message-formats.html
import { spawn } from 'node:child_process';
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';

export type Rehearsal = {
  readonly env: Readonly<Record<string, string>>;
  /** The simulated cluster's CIB, which the simulated cibadmin prints. */
  readonly cib: string;
  readonly end: () => void;
};

type ServerRow = Readonly<Record<string, string | boolean | number | null>>;

/** The simulated PostgreSQL's answers to the agent's monitors: first a primary's row, then a standby's row. */
const serverRows: readonly ServerRow[] = [
  {
    in_recovery: false,
    written: '0/3000060',
    received: null,
    replayed: null,
    wal_receiver: false,
    senders: '[["standby", "STREAMING", "ASYNC", "0/3000060"]]',
    slots: '[]',
    lost_slots: '[]',
    stray_slots: '[]',
    sync_names: '',
    timeline: 1,
    system_identifier: '7',
    checkpointer_idle: false,
  },
  {
    in_recovery: true,
    written: null,
    received: '0/3000060',
    replayed: '0/3000060',
    wal_receiver: true,
    senders: '[]',
    slots: '[]',
    lost_slots: '[]',
    stray_slots: '[]',
    sync_names: '',
    timeline: 1,
    system_identifier: '7',
    checkpointer_idle: false,
  },
];

type RehearsedNode = {
  readonly forever: Readonly<Record<string, string>>;
  readonly reboot: Readonly<Record<string, string>>;
};

const rehearsedNodes: Readonly<Record<string, RehearsedNode>> = {
  primary: {
    forever: { 'pgsql-data-status': 'LATEST', 'pgsql-timeline': '00000001-7' },
    reboot: { 'pgsql-status': 'PRI', 'master-pgsql': '1000', 'pgsql-master-baseline': '0000000003000000' },
  },
  standby: {
    forever: { 'pgsql-data-status': 'STREAMING|ASYNC' },
    reboot: { 'pgsql-status': 'HS:async', 'master-pgsql': '100' },
  },
};

function formatCib(): string {
  const pairs = (values: Readonly<Record<string, string>>) =>
    `<instance_attributes>${Object.entries(values)
      .map(([name, value]) => `<nvpair name="${name}" value="${value}"/>`)
      .join('')}</instance_attributes>`;
  const entries = Object.entries(rehearsedNodes);
  const configured = entries.map(([name, { forever }]) => `<node uname="${name}">${pairs(forever)}</node>`);
  const states = entries.map(
    ([name, { reboot }]) =>
      `<node_state uname="${name}" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes>${pairs(reboot)}</transient_attributes>
<lrm><lrm_resources><lrm_resource id="pgsql">${formatOperationHistory(name)}</lrm_resource></lrm_resources></lrm></node_state>`,
  );
  return `<cib have-quorum="1"><configuration><crm_config/><nodes>${configured.join('')}</nodes></configuration>
<status>${states.join('')}</status></cib>\n`;
}

function formatOperationHistory(node: string): string {
  const done = node === 'primary' ? ['start', 'promote'] : ['start'];
  return done.map((name, n) => `<lrm_rsc_op operation="${name}" call-id="${n + 1}" rc-code="0"/>`).join('');
}

const typeOidsByJsType = { string: 25, boolean: 16, number: 23, object: 25 } as const; // text, bool, int4

function formatProtocolMessage(type: string, ...parts: readonly Buffer[]): Buffer {
  const body = Buffer.concat(parts);
  return Buffer.concat([Buffer.from(type), int32(body.length + 4), body]);
}

const int16 = (value: number): Buffer => Buffer.from([value >> 8, value & 0xff]);
const int32 = (value: number): Buffer => Buffer.concat([int16((value >> 16) & 0xffff), int16(value & 0xffff)]);
const encodeText = (value: string): Buffer => Buffer.from(`${value}\0`);

const readyMessage = formatProtocolMessage('Z', Buffer.from('I'));
const startupMessages = [
  formatProtocolMessage('R', int32(0)),
  formatProtocolMessage('S', encodeText('client_encoding'), encodeText('UTF8')),
  formatProtocolMessage('K', int32(1), int32(1)),
  readyMessage,
];

function formatQueryAnswer(row: ServerRow): readonly Buffer[] {
  const entries = Object.entries(row);
  const columns = entries.map(([name, value]) =>
    Buffer.concat([
      encodeText(name),
      int32(0),
      int16(0),
      int32(typeOidsByJsType[typeof value as keyof typeof typeOidsByJsType]),
      int16(-1),
      int32(-1),
      int16(0),
    ]),
  );
  const values = entries.map(([, value]) => {
    if (value === null) return int32(-1);
    const shown = Buffer.from(typeof value === 'boolean' ? (value ? 't' : 'f') : `${value}`);
    return Buffer.concat([int32(shown.length), shown]);
  });
  return [
    formatProtocolMessage('T', int16(columns.length), ...columns),
    formatProtocolMessage('D', int16(values.length), ...values),
    formatProtocolMessage('C', encodeText('SELECT 1')),
    readyMessage,
  ];
}

/**
 * Serves one client of the simulated PostgreSQL: answers the startup message and the query, then closes the connection.
 * The code assumes that each message arrives in one piece.
 */
function answerClient(socket: Socket, row: ServerRow): void {
  socket.once('data', () => {
    socket.write(Buffer.concat(startupMessages));
    socket.on('data', (data) => {
      if (data[0] === 'Q'.charCodeAt(0)) socket.write(Buffer.concat(formatQueryAnswer(row)));
      else socket.end();
    });
  });
}

/** Creates the simulated server and cluster in a directory. Call `end` on the result to stop the simulation. */
export async function setUpRehearsal(folder: string): Promise<Rehearsal> {
  const sockets = mkdtempSync(join(tmpdir(), 'cfpgsql-')); // Linux limits the path of a Unix socket to 107 bytes
  const waiting = [...serverRows];
  const server = createServer((socket) => answerClient(socket, waiting.shift() ?? {}));
  await new Promise<void>((resolve) => server.listen(join(sockets, '.s.PGSQL.5432'), resolve));
  copyFileSync('/bin/sleep', join(folder, 'postgres'));
  const postmaster = spawn(join(folder, 'postgres'), ['600'], { cwd: folder, stdio: 'ignore' });
  const pidFile = [postmaster.pid, folder, 1, 5432, sockets, '', 1, 'ready', ''].join('\n');
  const files = { 'postmaster.pid': pidFile, 'postgresql.conf': '', PG_VERSION: '15\n', 'cib.xml': formatCib() };
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
  writeFileSync(join(folder, 'cibadmin'), `#!/bin/sh\ncat '${folder}/cib.xml'\n`, { mode: 0o755 });
  return {
    env: buildAgentEnvironment(folder),
    cib: formatCib(),
    end: () => {
      postmaster.kill('SIGKILL');
      server.close();
      rmSync(sockets, { recursive: true });
    },
  };
}

function buildAgentEnvironment(folder: string): Record<string, string> {
  const parameters = {
    pgdata: folder,
    pgdba: userInfo().username,
    pgctl: process.execPath,
    psql: process.execPath,
    tmpdir: folder,
    rep_mode: 'async',
    node_list: Object.keys(rehearsedNodes).join(' '),
    master_ip: '192.0.2.1',
    CRM_meta_interval: '1000',
    CRM_meta_timeout: '60000',
    CRM_meta_promotable: 'true',
    CRM_meta_master_max: '1',
  };
  const given = Object.entries(parameters).map(([name, value]) => [`OCF_RESKEY_${name}`, value]);
  const own = { PATH: '/usr/bin:/bin', HA_SBIN_DIR: folder, OCF_RESOURCE_INSTANCE: 'pgsql:0' };
  return { ...own, ...(Object.fromEntries(given) as Record<string, string>) };
}
