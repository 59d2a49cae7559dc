// Lines whose proof is a unit test: named here as what was open, and run with the other lines.
import { runJest, type FileReport } from '../../harness/suite/jest.ts';

export type Proof = { readonly name: string; readonly file: string; readonly says: readonly string[] };

export const proofs: readonly Proof[] = [
  {
    name: 'a local user cannot take the lock of the pair, and so cause an outage',
    file: 'test/unit/lib/host/files/file-lock.test.ts',
    says: [
      'another user cannot have the lock, and so silence nothing',
      'keeps it from being a lock, and nothing else is touched',
    ],
  },
  {
    name: 'the answer of a walsender is not read again by psql',
    file: 'test/unit/lib/postgres/wal/walsender.test.ts',
    says: ['sets and uses no psql variable, and reads no file'],
  },
  {
    name: 'a query of a superuser calls no function of another role',
    file: 'test/unit/lib/postgres/client/session.test.ts',
    says: ['sets everything that its answers depend on when it starts'],
  },
  {
    name: 'an answer of a server has a limit',
    file: 'test/unit/lib/postgres/client/session.test.ts',
    says: ['that never ends its answer is disconnected at the size limit'],
  },
  {
    name: 'a later timeline in an SQL answer stops and disables no primary at boot',
    file: 'test/unit/sites/rules/step-down.test.ts',
    says: ['whatever a server answers', 'at boot of the first site'],
  },
  {
    name: 'a standby that was promoted by mistake leaves the holder of the epoch running',
    file: 'test/unit/sites/rules/step-down.test.ts',
    says: ['a standby that was promoted by hand'],
  },
  {
    name: 'an error text of another server has no line feeds and escapes in logs, attributes, reasons and terminals',
    file: 'test/unit/lib/host/foreign-text.test.ts',
    says: ['it is cleaned where it enters', 'it is cleaned where it leaves'],
  },
  {
    name: 'a secret is masked before it is encoded',
    file: 'test/unit/lib/host/masked.test.ts',
    says: ['is masked in each encoding', 'is in no log, whatever a message carries of it'],
  },
  {
    name: 'make directories gives away nothing that a link leads to',
    file: 'test/unit/agent/service-place.test.ts',
    says: ['make directories gives away nothing that a link leads to', 'the record of a rewind'],
  },
  {
    name: 'a process of another user is no server, whatever it is called',
    file: 'test/unit/lib/host/processes/processes.test.ts',
    says: ['a process of another user is no server, whatever its name, working directory and arguments'],
  },
  {
    name: 'bootstrap’s programs change nothing of root’s in a data directory',
    file: 'test/unit/bootstrap/server/data-directory.test.ts',
    says: ['what is done to a data directory changes nothing of root’s'],
  },
  {
    name: 'one address with hundreds of connections silences no cfha serve',
    file: 'test/unit/status/serve/connection-budget.test.ts',
    says: ['one address with hundreds of connections'],
  },
  {
    name: 'a tar that is brought along gives root’s rights to nothing in it',
    file: 'test/unit/bootstrap/server/data-directory.test.ts',
    says: ['a tar that is brought along'],
  },
  {
    name: 'one witness that lies gives no two sites a majority, and takes no epoch of 10^12',
    file: 'test/unit/sites/lease/majority.test.ts',
    says: [
      'have an honest voter in common, whichever one lies',
      'does not follow a witness that invents one',
      'rises by what one witness can claim at most',
    ],
  },
  {
    name: 'use of a path has the rights of its owner',
    file: 'test/unit/lib/host/files/as-owner.test.ts',
    says: ['who can change what a path leads to'],
  },
  {
    name: 'a text is read from a regular file, to a limit, without waiting',
    file: 'test/unit/lib/host/files/bounded-read.test.ts',
    says: ['pipe'],
  },
  {
    name: 'root neither makes nor gives away a directory that stats_temp_directory names',
    file: 'test/unit/agent/act/stats-directory.test.ts',
    says: ['stats_temp_directory in a directory of root is neither made nor given away'],
  },
  {
    name: 'a copy gives away no directory of root that its place is swapped with',
    file: 'test/unit/lib/postgres/data/replace-data.test.ts',
    says: ['gives away no directory of root that the name of the copy is swapped with'],
  },
  {
    name: 'pg_waldump, pg_controldata and PostgreSQL’s other programs run as postgres',
    file: 'test/unit/lib/host/processes/server-programs.test.ts',
    says: ['root runs none of PostgreSQL’s programs', 'they are run as the server’s user'],
  },
  {
    name: 'a backup of another user is not used for a failback',
    file: 'test/unit/sites/commands/tarball-directory.test.ts',
    says: ['is not believed with'],
  },
  {
    name: 'the backup of a failback is unpacked without root’s rights, owners and setuid bits',
    file: 'test/unit/sites/commands/tarball.test.ts',
    says: ['is unpacked as PostgreSQL’s user', 'with a setuid program is not unpacked'],
  },
  {
    name: 'a .part of another user makes no failback fail after the only server was stopped',
    file: 'test/unit/sites/commands/tarball-directory.test.ts',
    says: ['replaces a part that an earlier call has left', 'before anything is stopped'],
  },
  {
    name: 'a forwarded message makes no witness count twice',
    file: 'test/unit/sites/lease/protocol.test.ts',
    says: ['sends nothing on: what is meant for one is not taken by another', 'a seal is none for another voter'],
  },
  {
    name: 'hundreds of slow connections silence no voter',
    file: 'test/unit/sites/lease/protocol.test.ts',
    says: ['is silenced by no crowd of slow strangers'],
  },
  {
    name: 'a voter listens on its own address only',
    file: 'test/unit/sites/lease/protocol.test.ts',
    says: ['listens on its own address only'],
  },
  {
    name: 'the secret of a witness is valid for no site and no other witness',
    file: 'test/unit/sites/lease/protocol.test.ts',
    says: ['the secret of a witness has its own key, and no other', 'speaks for no site at another voter'],
  },
  {
    name: 'a stricter StrictHostKeyChecking of an administrator applies',
    file: 'test/unit/lib/host/hosts.test.ts',
    says: ['with StrictHostKeyChecking yes in ssh_config'],
  },
  {
    name: 'global.yaml has known_hosts, and ssh uses it',
    file: 'test/unit/lib/host/hosts.test.ts',
    says: ['applies the known_hosts of global.yaml'],
  },
  {
    name: 'the first example has the certificate of the vCenter verified',
    file: 'test/unit/docs/pages.test.ts',
    says: ['the region files of docs/start/getting-started.md have the certificate of the vCenter verified'],
  },
];

/** The first words of a problem without any test result. */
export const notRun = 'not run';

const reports = new Map<string, FileReport | undefined>();

/** Returns what does not hold. Jest runs each file once. */
export function findProblems({ file, says }: Proof): readonly string[] {
  // A test that fails may leave a connection open, which Jest would wait for.
  const report = reports.get(file) ?? runJest([file], ['--forceExit']).reports[0];
  reports.set(file, report);
  return says.flatMap((text) => problemOf(report, file, text));
}

function problemOf(report: FileReport | undefined, file: string, says: string): readonly string[] {
  const tests = (report?.assertionResults ?? []).filter(({ fullName }) => fullName.includes(says));
  if (tests.length === 0) return [`${notRun}: ${file} has no test "${says}" ${report?.message ?? ''}`];
  return tests
    .filter(({ status }) => status !== 'passed')
    .map(({ fullName, failureMessages = [] }) => `${fullName}: ${failureMessages.join('\n')}`);
}
