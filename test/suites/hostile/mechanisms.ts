// Each mechanism of docs/internals/threat-model.md that closed a hole, and its reversal: without it, the cases of the
// hostile suite fail.

/** `text` occurs once in the file. `without` takes its place, and disables the mechanism. */
export type Reversal = { readonly file: string; readonly text: string; readonly without: string };

export type Mechanism = {
  readonly name: string;
  /** More than one where several guards close the same hole. */
  readonly reversals: readonly Reversal[];
  /** Names of cases that fail without it. */
  readonly cases: readonly string[];
};

/** Returns the source without the mechanism. Throws if the text does not occur exactly once. */
export function reversed(source: string, { file, text, without }: Reversal): string {
  const [before = '', after, ...more] = source.split(text);
  if (after === undefined || more.length > 0) throw new Error(`${file} does not have this text once: ${text}`);
  return before + without + after;
}

const asOwner = 'lib/host/files/as-owner.ts';
const boundedRead = 'lib/host/files/bounded-read.ts';
const disk = 'lib/host/files/disk.ts';
const processes = 'lib/host/processes/processes.ts';

/** Root itself works in the directories of other users. */
const asRoot: Reversal = { file: asOwner, text: 'process.geteuid?.() !== 0 || user.uid === 0', without: 'true' };
const followed: Reversal = { file: boundedRead, text: '(follows ? 0 : constants.O_NOFOLLOW)', without: '0' };

const notOnlyRegular: readonly Reversal[] = [
  { file: boundedRead, text: '  if (!statSync(file).isFile()) throw new NotRegularFile();\n', without: '' },
  { file: boundedRead, text: 'constants.O_NONBLOCK | ', without: '' },
  { file: boundedRead, text: 'if (!found.isFile()) throw new NotRegularFile();', without: '' },
  // A pipe has no positions.
  { file: boundedRead, text: 'length - done, from + done)', without: 'length - done, null)' },
];

const files: readonly Mechanism[] = [
  {
    name: 'a path below a directory of another user is used with that user’s rights',
    reversals: [asRoot],
    cases: [
      'make directories gives away nothing that a link leads to',
      'start gives away no directory that tmpdir is a link to',
      'start in mode sync gives away no directory that tmpdir is swapped with',
      'only postgres reads postgresql.conf where it is a link',
      'a rewind gives away no directory of root that kept is a link to',
      'a copy gives away no directory of root that its place is swapped with',
    ],
  },
  {
    name: 'root follows no link of another user when it reads, nor when it copies',
    reversals: [
      asRoot,
      followed,
      {
        file: disk,
        text: "  rmSync(part, { force: true });\n  useHandle(file, openSync(part, 'wx', 0o600)",
        without: "  useHandle(file, openSync(part, 'w', 0o600)",
      },
    ],
    cases: [
      'a rewind keeps no file of root that a WAL file is a link to',
      'a rewind writes to no file of root that a copy of a WAL file is a link to',
      'a rewind writes to no file of root that a copy of the control file is a link to',
      'the last words of a log that is a link are not in the exit reason',
      'postgresql.auto.conf as a link is not read by root and not written back',
    ],
  },
  {
    name: 'only a regular file is read, without waiting',
    reversals: notOnlyRegular,
    cases: ['a pipe as postmaster.pid holds up no stop'],
  },
  {
    name: 'a configuration is rewritten as its owner, and only if it is a regular file',
    reversals: [asRoot, followed, ...notOnlyRegular],
    cases: ['postgresql.conf is read and written as one file: a pipe that becomes a link makes root write nothing'],
  },
  {
    name: 'a text is read up to a limit',
    // 400 MB, which is more than the case allows, and spares the machine.
    reversals: [{ file: boundedRead, text: 'readTextUpTo(handle, maxBytes))', without: 'readTextUpTo(handle, 4e8))' }],
    cases: ['a sparse postmaster.pid takes no memory at a stop'],
  },
  {
    name: 'a record of a rewind has the name of preserved WAL',
    reversals: [
      {
        file: 'agent/records/rewind.ts',
        text: String.raw`return /^\d{1,10}-[0-9A-F]{1,8}_[0-9A-F]{1,8}$/.test(text);`,
        without: "return text !== '';",
      },
    ],
    cases: ['the record of a rewind names nothing outside of its directory'],
  },
  {
    name: 'the service user makes the directory of the statistics collector',
    reversals: [
      { file: 'agent/act/stats-directory.ts', text: 'execAs(context.user, context.exec)(', without: 'context.exec(' },
    ],
    cases: ['root neither makes nor gives away a directory that stats_temp_directory names'],
  },
  {
    name: 'PostgreSQL’s programs run as the service user',
    reversals: [
      {
        file: 'lib/host/processes/server-programs.ts',
        text: 'if (process.geteuid?.() !== 0 || (as !== undefined && as.uid !== 0)) return;',
        without: 'return;',
      },
      { file: 'lib/postgres/data/controldata.ts', text: 'await execAs(user, exec)(', without: 'await exec(' },
    ],
    cases: [
      'pg_waldump, pg_controldata and PostgreSQL’s other programs run as postgres',
      'start of a diverged former primary: rewind: root runs no program of PostgreSQL’s',
    ],
  },
  {
    name: 'bootstrap’s programs have the rights of the place’s owner',
    reversals: [
      {
        file: 'lib/host/files/owner-script.ts',
        text: 'else exec runuser -u "$user" -- "$@"; fi',
        without: 'else exec "$@"; fi',
      },
    ],
    cases: [
      'bootstrap’s programs change nothing of root’s in a data directory',
      'a tar that is brought along gives root’s rights to nothing in it',
    ],
  },
];

const users: readonly Mechanism[] = [
  {
    name: 'only a process of the server’s user, with the server’s own program, is the server',
    reversals: [
      { file: processes, text: '  if (!isUserProcess(pid, server.uid)) return false;\n', without: '' },
      { file: processes, text: 'isInDirectory(program, server.programs) && ', without: '' },
    ],
    cases: [
      'a process of another user is no server, whatever it is called',
      'a process of another user that looks like the server keeps no server from starting',
      'a process of another user that looks like the server lets no stop fail',
    ],
  },
  {
    name: 'only root can open the lock of the pair',
    reversals: [
      {
        file: 'lib/host/files/file-lock.ts',
        text: 'fchmodSync(handle, 0o600);',
        without: 'fchmodSync(handle, 0o666);',
      },
    ],
    cases: ['a local user cannot take the lock of the pair, and so cause an outage'],
  },
  {
    name: 'the backup of a failback is root’s',
    reversals: [
      {
        file: 'sites/commands/failback-folder.ts',
        text: 'if (isRootControlledPath(file) && found.isFile() && found.uid === 0 && (found.mode & 0o022) === 0) return;',
        without: 'if (found.nlink > 0) return;',
      },
    ],
    cases: ['a backup of another user is not used for a failback'],
  },
  {
    name: 'PostgreSQL’s user unpacks the backup of a failback',
    reversals: [
      {
        file: 'sites/commands/failback-backup.ts',
        text: 'argv: asUserArgv(site.user, argv), inputFile',
        without: 'argv, inputFile',
      },
    ],
    cases: ['the backup of a failback is unpacked without root’s rights, owners and setuid bits'],
  },
  {
    name: 'a part of an earlier backup is replaced',
    reversals: [{ file: 'sites/commands/failback-folder.ts', text: '  rmSync(part, { force: true });\n', without: '' }],
    cases: ['a .part of another user makes no failback fail after the only server was stopped'],
  },
  {
    name: 'an empty search_path',
    reversals: [
      { file: 'lib/postgres/client/session-settings.ts', text: "search_path: '',", without: 'search_path: undefined,' },
    ],
    cases: [
      'a query of a superuser calls no function of another role',
      'a role with CREATE on public has a function or an operator for each of PostgreSQL’s own, and settings for role and database',
    ],
  },
];

const networks: readonly Mechanism[] = [
  {
    name: 'psql gets nothing of an answer',
    reversals: [
      {
        file: 'lib/postgres/wal/walsender.ts',
        text: '`TIMELINE_HISTORY ${timeline}`',
        without: "'TIMELINE_HISTORY :timeline'",
      },
    ],
    cases: ['the answer of a walsender is not read again by psql'],
  },
  {
    name: 'no password is sent in clear text or as md5 hash',
    reversals: [
      {
        file: 'lib/postgres/client/authentication.ts',
        text: 'isRequestAllowed(number, this.#weakest) ? undefined',
        without: 'number >= 0 ? undefined',
      },
    ],
    cases: [
      'a session',
      'cfha verify',
      'cfha global, the other site’s server',
      'a standby’s agent, who asks the primary who it is',
      'pg_basebackup',
      'pg_receivewal',
      'pg_rewind',
    ].map((client) => `a server that asks for a password in 10 ways: ${client}`),
  },
  {
    name: 'the guard reads decrypted data',
    reversals: [
      {
        file: 'lib/postgres/client/session.ts',
        text: 'socket.guardDecrypted(client.connection.stream)',
        without: 'undefined',
      },
    ],
    cases: ['an encrypted session sends no password by a forbidden method'],
  },
  {
    name: 'an answer has a limit',
    reversals: [
      {
        file: 'lib/postgres/client/socket/guarded-socket.ts',
        text: 'if (this.#bytes > maxBytes) return',
        without: 'if (this.#bytes < 0) return',
      },
    ],
    cases: ['an answer of a server has a limit'],
  },
  {
    name: 'with witnesses, the other server’s timeline decides nothing',
    reversals: [
      {
        file: 'sites/rules/step-down.ts',
        text: 'if (reports !== undefined || !other.answers',
        without: 'if (!other.answers',
      },
    ],
    cases: [
      'a later timeline in an SQL answer stops and disables no primary at boot',
      'a standby that was promoted by mistake leaves the holder of the epoch running',
    ],
  },
  {
    name: 'the key and the seal of a message name the voter',
    reversals: [
      {
        file: 'sites/lease/protocol.ts',
        text: '[protocolVersion, direction, voter, site, nonce, body]',
        without: '[protocolVersion, direction, site, nonce, body]',
      },
      {
        file: 'sites/lease/voter-keys.ts',
        text: 'return deriveKey(secret, `keeper ${voter}`);',
        without: "return deriveKey(secret, 'keeper');",
      },
    ],
    cases: ['a forwarded message makes no witness count twice'],
  },
  {
    name: 'a witness has a secret of its own',
    reversals: [
      {
        file: 'sites/lease/voter-keys.ts',
        text: 'return `cfha-witness ${address} ',
        without: 'return secret || `cfha-witness ${address} ',
      },
    ],
    cases: ['the secret of a witness is valid for no site and no other witness'],
  },
  {
    name: 'an epoch that the rules cannot explain is ignored',
    reversals: [
      { file: 'sites/lease/majority.ts', text: 'const maxEpochGap = 1000;', without: 'const maxEpochGap = Infinity;' },
    ],
    cases: ['one witness that lies gives no two sites a majority, and takes no epoch of 10^12'],
  },
  {
    name: 'a voter closes the oldest idle connection for a new one',
    reversals: [
      {
        file: 'sites/lease/connections.ts',
        text: "return same.find(({ idle }) => idle) ?? 'none idle';",
        without: "return 'none idle';",
      },
    ],
    cases: ['hundreds of slow connections silence no voter'],
  },
  {
    name: 'a voter listens on its own address',
    reversals: [
      {
        file: 'sites/lease/voter-service.ts',
        text: 'server.listen({ port, host: address }',
        without: "server.listen({ port, host: '0.0.0.0' }",
      },
    ],
    cases: ['a voter listens on its own address only'],
  },
  {
    name: 'cfha serve has a limit for each address',
    reversals: [
      {
        file: 'status/serve/connection-budget.ts',
        text: 'if (own.length >= ofAddress) return closeOldest(own);',
        without: '',
      },
      {
        file: 'status/serve/connection-budget.ts',
        text: ' || closeOldest(listConnectionsOfBusiestAddress(all))',
        without: '',
      },
    ],
    cases: ['one address with hundreds of connections silences no cfha serve'],
  },
];

const texts: readonly Mechanism[] = [
  {
    name: 'text of others has no control characters',
    reversals: [
      {
        file: 'lib/host/foreign-text.ts',
        text: "return text.replaceAll(/\\r\\n?/g, '\\n').replaceAll(invisibleExceptNewlineAndTab, '?');",
        without: 'return text;',
      },
    ],
    cases: ['an error text of another server has no line feeds and escapes in logs, attributes, reasons and terminals'],
  },
  {
    name: 'a secret is masked before the log encodes it',
    reversals: [
      { file: 'lib/host/log.ts', text: 'JSON.stringify(copy(info))', without: 'masked(JSON.stringify(info), secrets)' },
    ],
    cases: ['a secret is masked before it is encoded'],
  },
];

const settings: readonly Mechanism[] = [
  {
    name: 'a stricter ssh_config applies',
    reversals: [
      {
        file: 'lib/host/ssh/host-keys.ts',
        text: "if (checking === 'true' || checking === 'yes') return 'yes';",
        without: '',
      },
    ],
    cases: ['a stricter StrictHostKeyChecking of an administrator applies'],
  },
  {
    name: 'global.yaml has known_hosts',
    reversals: [{ file: 'lib/config-file/ssh-values.ts', text: '  known_hosts: key(', without: '  another_key: key(' }],
    cases: ['global.yaml has known_hosts, and ssh uses it'],
  },
  {
    name: 'the first example verifies the vCenter’s certificate',
    reversals: [
      { file: 'docs/start/getting-started.md', text: 'username=cfha ssl=1', without: 'username=cfha ssl_insecure=1' },
    ],
    cases: ['the first example has the certificate of the vCenter verified'],
  },
  {
    name: 'cfha serve connects as a role without rights',
    reversals: [
      {
        file: 'lib/postgres/server/health-role.ts',
        text: "const noPrivileges = 'NOSUPERUSER",
        without: "const noPrivileges = 'SUPERUSER",
      },
    ],
    cases: ['the role of cfha serve is no superuser, and may only read statistics and prove a write'],
  },
  {
    name: 'each service has a sandbox',
    reversals: [
      { file: 'lib/host/unit-sandbox.ts', text: "`${lines.join('\\n')}\\n`", without: "lines.slice(0, 0).join('')" },
    ],
    cases: [
      ...['cfha-serve', 'cfha-wal-prune', 'cfha-global-keeper'].map(
        (unit) => `the sandbox of ${unit}.service leaves an exposure of at most 2.0`,
      ),
      ...['gate', 'watch', 'check-start', 'prune', 'check-access'].map(
        (unit) => `the sandbox of cfha-global-${unit}.service leaves an exposure of at most 5.0`,
      ),
    ],
  },
];

export const mechanisms: readonly Mechanism[] = [...files, ...users, ...networks, ...texts, ...settings];
