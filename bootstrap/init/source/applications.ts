// Derives the keys that name the databases of an existing server in a new region. Pure.
import { findValueAt } from '../../../lib/config-file/yaml-file.ts';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { regionFileSchema, type RegionSpec } from '../../../region/file/schema.ts';
import { databaseName, roleName } from '../../../region/file/schema/names.ts';
import { manageiqAnswers, questions, type Answers } from '../answers/questions.ts';
import type { SourceSurvey } from '../../source/look/survey.ts';

const isRole = (name: string): boolean => roleName.safeParse(name).success;
const isDatabase = (name: string): boolean => databaseName.safeParse(name).success;

/** A database of the role postgres moves too, but has no entry in a region file. */
const listOwnedDatabases = ({ databases }: SourceSurvey) =>
  databases.filter(({ name, owner }) => isDatabase(name) && isRole(owner));

/** Replaces the proposed database and owner by those of the server. Any other answer stays. */
export function fitAnswers(answers: Answers, survey: SourceSurvey): Answers {
  const candidates = listOwnedDatabases(survey).filter(({ mayLogIn }) => mayLogIn);
  const isProposed = (name: 'database' | 'owner'): boolean =>
    answers[name] === questions[name].usual || answers[name] === manageiqAnswers[name];
  const isOpen = isProposed('database') && !survey.databases.some(({ name }) => name === answers.database);
  const isOwnerOpen = isProposed('owner');
  const found = candidates.find(({ name, owner }) =>
    isOpen ? isOwnerOpen || owner === answers.owner : name === answers.database,
  );
  if (found === undefined) return answers;
  return { ...answers, database: found.name, owner: isOwnerOpen ? found.owner : answers.owner };
}

/** Appends to the lists that a preset has started. `notes`: what the administrator has to decide. */
export function addApplications<File extends { postgres: object }>(
  file: File,
  survey: SourceSurvey,
): { file: File; notes: readonly string[] } {
  const spec = regionFileSchema.safeParse(file).data;
  if (spec === undefined) return { file, notes: [] };
  const { lists, notes } = deriveLists(spec, survey);
  const keys = Object.entries(lists).flatMap(([name, list]) =>
    list.length === 0 ? [] : [[name, [findValueAt(file.postgres, [name]) ?? [], list].flat()] as const],
  );
  return { file: { ...file, postgres: { ...file.postgres, ...Object.fromEntries(keys) } }, notes };
}

function deriveLists(spec: RegionSpec, survey: SourceSurvey) {
  const { database: main, replication } = spec.postgres;
  const owned = listOwnedDatabases(survey).filter(
    ({ name, owner }) => name !== main.name && owner !== replication.user,
  );
  const names = new Set(owned.map(({ owner }) => owner));
  const mayNotLogIn = (role: string) => owned.some(({ owner, mayLogIn }) => owner === role && !mayLogIn);
  const lists = {
    databases: owned.map(({ name, owner }) => ({ name, owner })),
    roles: [...names]
      .filter((name) => name !== main.owner && name !== replication.user)
      .map((name) => ({ name, ...(mayNotLogIn(name) && { login: false }) })),
  };
  return { lists, notes: listOwnerNotes(spec, survey) };
}

function listOwnerNotes({ postgres: { database } }: RegionSpec, { databases }: SourceSurvey): readonly string[] {
  const owner = databases.find(({ name }) => name === database.name)?.owner;
  if (owner === database.owner) return [];
  const found =
    owner === undefined ? `has no database ${database.name}` : `has ${owner} as the owner of ${database.name}`;
  return [cleanLine(`Check postgres.database: the old server ${found}`)];
}
