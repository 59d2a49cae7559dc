import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { parse } from 'yaml';
import { findMissingSoftware, listMissingPackages } from '../../../../bootstrap/hosts/packages/packages.ts';
import { buildPackagesInstalledGoals } from '../../../../bootstrap/hosts/packages/goals.ts';
import { findFileProblems } from '../../../../bootstrap/init/answers/answer-problems.ts';
import { addChoices, usualChoices, type Choices } from '../../../../bootstrap/init/answers/choices.ts';
import { initCommand, type InitOptions } from '../../../../bootstrap/init/command.ts';
import { buildRegionFile, questions, type Answers } from '../../../../bootstrap/init/answers/questions.ts';
import { parseRegionFile } from '../../../../region/file/region-file.ts';
import { regionFileSchema } from '../../../../region/file/schema.ts';
import { aSurvey } from '../pretend-hosts.ts';

const answers = Object.fromEntries(Object.entries(questions).map(([name, { example }]) => [name, example])) as Answers;
const noFlags = {} as Answers;
const s3 = 'endpoint=s3.example.com access_key=ID';
let folder = '';
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'cfha-init-'))));
afterEach(() => rmSync(folder, { recursive: true }));
const read = (name: string): string => readFileSync(join(folder, name), 'utf8');

/** The input ends after the typed lines. */
async function init(options: Partial<InitOptions>, typed: readonly string[] = []) {
  let [text, asked] = ['', 0];
  const print = (more: string): void => void (text += more);
  const code = await initCommand(
    { answers, choices: { backups: 'none' }, fromCluster: false, output: join(folder, 'region.yaml'), ...options },
    {
      out: print,
      err: print,
      line: () => Promise.resolve(typed[asked++] ?? ''),
      hasInputEnded: () => asked > typed.length,
      askSecret: () => 'canary',
    },
  );
  return { code, text, asked };
}

describe('cfha init without a fence device', () => {
  const flags = { ...answers, agent: 'watchdog', options: undefined, machines: undefined };

  it('asks two nodes for a quorum device, and for no machines', async () => {
    const typed = ['', answers.nodes, answers.vip, 'watchdog', '', '', answers.clients, 'arbiter=10.77.0.3'];
    expect(await init({ answers: noFlags }, typed)).toMatchObject({ code: 0 });
    const { fencing, quorum } = parse(read('region.yaml')) as Record<string, unknown>;
    expect(fencing).toEqual({ watchdog: {} });
    expect(quorum).toEqual({ host: 'arbiter', address: '10.77.0.3', password: { file: 'quorum.password' } });
  });

  it.each([
    [{}, 2, /two nodes without a quorum device/],
    [{ nodes: `${answers.nodes} db3=10.77.0.13` }, 0, /Wrote/],
    [{ machines: answers.machines }, 2, /leave out --fence-options and --machines/],
  ])('with the flags %j exits with %d', async (more, code, text) =>
    expect(await init({ answers: { ...flags, ...more } })).toMatchObject({ code, text: expect.stringMatching(text) }),
  );
});

describe('the choices of cfha init', () => {
  it('are sync, TLS and a scan, by flags as by questions, and after Ctrl-D', async () => {
    const lines = Object.values(answers);
    const ways = {
      flags: [{ choices: { backups: '/mnt/backups' } }, []],
      questions: [{ answers: noFlags, choices: {} }, [...lines, '', '', '/mnt/backups', '', '', '', '']],
      ended: [{ answers: noFlags, choices: { backups: '/mnt/backups' } }, lines],
    } as const;
    for (const [name, [options, typed]] of Object.entries(ways))
      expect(await init({ ...options, output: join(folder, name) }, typed)).toMatchObject({ code: 0 });
    expect(parse(read('flags'))).toMatchObject({
      tls: { issue: 'internal' },
      backup: { repository: { directory: '/mnt/backups' } },
      scan: {},
      postgres: { replication: { mode: 'sync' } },
    });
    expect(parse(read('flags'))).not.toHaveProperty('monitoring');
    expect([read('questions'), read('ended')]).toEqual([read('flags'), read('flags')]);
  });

  it('are written out if they are the opposite', async () => {
    await init({ choices: { mode: 'async', tls: 'none', backups: 'none' } });
    expect(read('region.yaml')).toMatch(/^tls: none$[^]*mode: async[^]*^backup: none$/m);
  });

  it('include a place for backups, which is asked for beside flags too', async () => {
    const { code, text } = await init({ choices: {} });
    expect([code, readdirSync(folder)]).toEqual([2, []]);
    expect(text).toMatch(/required options are missing:\n {2}--backups .*\n.*or none/);
    expect(await init({ choices: {} }, ['/mnt/backups'])).toMatchObject({ code: 0, asked: 1 });
  });

  it.each([
    [undefined, { name: 'app', owner: 'app' }],
    ['manageiq', { name: 'vmdb_production', owner: 'cloudforms' }],
  ] as const)('have the names of ManageIQ only with its preset: %s', async (preset, database) => {
    await init({ answers: { ...answers, database: undefined, owner: undefined }, preset });
    expect(parse(read('region.yaml'))).toMatchObject({ postgres: { database } });
  });

  it('lead to a file that bootstrap reads, with private and distinct secrets', async () => {
    const typed = [...Object.values(answers), 'snyc', '', '', 's3://bucket/a/b', s3, '', '', '/dev/sdc', ''];
    const { text } = await init({ answers: noFlags, choices: {} }, typed);
    expect(parseRegionFile(read('region.yaml'), folder)).toMatchObject({
      spec: {
        backup: { repository: { s3: { bucket: 'bucket', path: '/a/b' } } },
        postgres: { wal: { storage: { device: '/dev/sdc' } } },
      },
      passwords: { fencing: { fencing: 'canary' } },
    });
    expect(readdirSync(folder).map((name) => statSync(join(folder, name)).mode & 0o777)).toEqual(Array(6).fill(0o600));
    expect(new Set(['replicator.password', 'app.password', 'backup.key'].map(read)).size).toBe(3);
    expect(text).toMatch(/backup\.key to a safe place/);
    expect(text).not.toMatch(/canary|[\da-f]{48}/);
  });

  it('replace no password, and follow no link', async () => {
    writeFileSync(join(folder, 'backup.key'), 'precious');
    symlinkSync('elsewhere', join(folder, 'replicator.password'));
    expect(await init({ choices: { backups: 'filer:/backups' } })).toMatchObject({ code: 0 });
    expect([read('backup.key'), existsSync(join(folder, 'elsewhere'))]).toEqual(['precious', false]);
  });

  it.each([
    [{ tls: 'maybe' }, /tls\.issue/],
    [{ memory: '1MB' }, /at least 128MB/],
    [{ wal: 'sdc' }, /absolute path/],
    [{ backups: 's3://bucket' }, /needs --s3-options/],
    [{ s3 }, /needs --backups/],
    [{ backups: 's3://bucket', s3: `${s3} secret_key=canary` }, /^(?!.*canary).*file of its own/],
  ])('write nothing for %j', async (choices, cause) => {
    const { code, text } = await init({ choices: { backups: 'none', ...choices } });
    expect(text).toMatch(cause);
    expect([code, readdirSync(folder)]).toEqual([2, []]);
  });
});

const kindsOfAnswers = {
  mode: ['sync', 'async'],
  tls: ['internal', 'none'],
  backups: ['s3://bucket', 'filer:/backups', '/mnt/backups', 'none'],
  monitoring: ['clients', 'none'],
  memory: ['auto', '1GB', 'none'],
  wal: ['/dev/sdc', '/srv/wal', 'none'],
};

it('each combination of answers gives a valid file, which installs each program that it needs', () => {
  const combinations = Object.entries(kindsOfAnswers).reduce<readonly Choices[]>(
    (all, [name, kinds]) => all.flatMap((one) => kinds.map((kind) => ({ ...one, [name]: kind }))),
    [{ ...usualChoices, s3 }],
  );
  const surveys = { db1: { ...aSurvey, programs: [], servers: {} } };
  for (const chosen of combinations) {
    const file = addChoices(buildRegionFile(answers), chosen);
    expect(findFileProblems(answers, file)).toEqual([]);
    const spec = regionFileSchema.parse(file);
    const [command] = buildPackagesInstalledGoals(spec).flatMap((goal) => goal.commands(surveys));
    expect(command?.run.slice(4)).toEqual(['default', ...listMissingPackages(findMissingSoftware(spec, surveys.db1))]);
  }
});
