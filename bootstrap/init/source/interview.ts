// Asks for an existing database server, reads it, and proposes the way of its move.
import { resolve } from 'node:path';
import { formatUrlHost } from '../../../lib/host/network/address.ts';
import { readSecretFile } from '../../../region/file/passwords.ts';
import { canAsk, askChoice, type InitTerminal } from '../answers/interview.ts';
import { isTaken } from '../secret-files.ts';
import {
  findServerProblems,
  findVersionProblems,
  parseServer,
  sourceQuestions,
  type SourceFlags,
} from './questions.ts';
import { surveySource, type SourceServer, type SourceSurvey } from '../../source/look/survey.ts';
import { isWithoutTls } from '../../../lib/postgres/client/failure.ts';
import { formatNames } from '../../source/findings/move-notes.ts';

/** `keys`: those below `postgres`. `typedPassword`: one that the server has accepted, and that no file has yet. */
export type SourceAnswers = Readonly<{
  keys: object;
  notes: readonly string[];
  survey?: SourceSurvey | undefined;
  typedPassword?: string | undefined;
}>;

export function findSourceFlagProblems({
  server = 'none',
  passwordFile,
  version,
  sslmode = 'require',
}: SourceFlags): readonly string[] {
  if (!['disable', 'prefer', 'require'].includes(sslmode))
    return ['--source-sslmode must be disable, prefer or require'];
  const problems = [...findServerProblems(server), ...(version === undefined ? [] : findVersionProblems(version))];
  const isAlone = passwordFile !== undefined && parseServer(server) === undefined;
  return problems.length === 0 && isAlone ? ['--source-password-file needs --source'] : problems;
}

/** `folder`: that of the region file. */
export async function readSourceAnswers(
  flags: SourceFlags,
  folder: string,
  terminal: InitTerminal,
): Promise<SourceAnswers | { problems: readonly string[] }> {
  const answer = flags.server ?? (await askChoice(sourceQuestions.server, findServerProblems, terminal)) ?? 'none';
  const server = parseServer(answer);
  const problems = findServerProblems(answer);
  if (problems.length > 0) return { problems };
  if (server === undefined) return { keys: buildVersionKey(flags.version), notes: [] };
  return describeMove(
    { ...server, ...(flags.sslmode !== undefined && { sslmode: flags.sslmode }) },
    { ...flags, folder },
    terminal,
  );
}

const buildVersionKey = (version: string | undefined): object =>
  version === undefined ? {} : { version: Number(version) };

async function describeMove(
  server: SourceServer,
  { passwordFile: file = sourceQuestions.passwordFile.usual, folder, ...flags }: SourceFlags & { folder: string },
  terminal: InitTerminal,
): Promise<SourceAnswers | { problems: readonly string[] }> {
  const password = readPassword({ file, folder }, terminal);
  if ('problems' in password) return password;
  const survey = await surveyOrExplain(server, password.stored ?? password.typed, terminal);
  if (survey === 'no TLS')
    return {
      problems: [
        'the existing server has no TLS. Turn ssl on there, or add --source-sslmode disable to move its rows in clear text',
      ],
    };
  const version = flags.version ?? (await askVersion(survey, terminal));
  const problems = findVersionConflicts(version, survey);
  if (problems.length > 0) return { problems };
  const source = chooseWay({ ...server, password: { file } }, survey, version);
  const keys = { ...buildVersionKey(version), source };
  return { keys, notes: listMoveNotes(survey), survey, typedPassword: survey && password.typed };
}

function readPassword(
  { file, folder }: Readonly<Record<'file' | 'folder', string>>,
  terminal: InitTerminal,
): { stored?: string; typed?: string | undefined } | { problems: readonly string[] } {
  if (isTaken(resolve(folder, file))) {
    const read = readSecretFile(file, folder);
    if ('problem' in read)
      return { problems: [`the source’s password: given ${read.problem.given}; expected ${read.problem.expected}`] };
    return 'text' in read ? { stored: read.text } : {};
  }
  const typed = canAsk(terminal) ? terminal.askSecret?.('Type that user’s password (not shown)') : undefined;
  return { typed: typed === '' ? undefined : typed };
}

async function surveyOrExplain(server: SourceServer, password: string | undefined, { err }: InitTerminal) {
  const found = await surveySource(server, password);
  if (!('problem' in found)) return found;
  if (isWithoutTls(found.problem)) return 'no TLS';
  const place = `${formatUrlHost(server.address)}:${server.port}`;
  err(`cfha: this host cannot read the server at ${place} (${found.problem}), so the file lacks its applications\n`);
  err(
    'cfha: the file gets a dump, which needs a downtime. For a move in seconds, admit this host, and run cfha init again\n',
  );
  return undefined;
}

/** Proposes the server's own version. Returns undefined if that is unknown or too old: bootstrap then chooses. */
async function askVersion(survey: SourceSurvey | undefined, terminal: InitTerminal): Promise<string | undefined> {
  const usual = String(survey?.major);
  if (findVersionProblems(usual).length > 0) return undefined;
  return (
    (await askChoice({ ...sourceQuestions.version, usual }, (one) => findVersionConflicts(one, survey), terminal)) ??
    usual
  );
}

function findVersionConflicts(version: string | undefined, survey: SourceSurvey | undefined): readonly string[] {
  if (version === undefined) return [];
  const isOlder = survey !== undefined && Number(version) < survey.major;
  return isOlder
    ? [`the region cannot have an earlier version than the old server, which has ${survey.major}`]
    : findVersionProblems(version);
}

/** A dump suits every version, so it is also the way for a server that could not be read. */
function chooseWay(login: object, survey: SourceSurvey | undefined, version: string | undefined): object {
  const canClone = survey?.isSuperuser === true && String(survey.major) === version;
  return canClone ? { clone: { ...login, follow: true } } : { dump: { ...login, stop: true } };
}

function listMoveNotes(survey: SourceSurvey | undefined): readonly string[] {
  if (survey === undefined) return [];
  if (!survey.isSuperuser) return ['Name a superuser in postgres.source.dump: this user cannot dump the server'];
  const { rules, md5Roles } = survey;
  const shownRules = rules.length === 0 ? '' : `: ${formatNames(rules)}`;
  return [
    `The old server’s access rules move with it, and precede those of postgres.clients${shownRules}`,
    ...(md5Roles.length === 0
      ? []
      : [`The passwords of ${formatNames(md5Roles)} keep their md5 hashes, which those rules admit as today`]),
  ];
}
