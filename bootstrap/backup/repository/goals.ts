// Goals for `backup.repository`: each node has its configuration and sees the stanza, and WAL arrives there.
import { hashText } from '../../../lib/host/files/transfer.ts';
import { buildGoalCall } from '../../../lib/host/node-calls/call.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { findPrimary } from '../../cluster/health-goals.ts';
import type { RegionContext } from '../../context.ts';
import {
  isFileUpToDate,
  listFileProblems,
  listFileWrites,
  listNodeNames,
  listProblemsOnNodes,
  reloadSystemdCommand,
  requireFiles,
  requireOnEachNode,
} from '../../engine/requirements.ts';
import { buildWantedFile, type WantedFile } from '../../engine/wanted-file.ts';
import { asServiceUserArgv } from '../../server/commands.ts';
import { serviceUser } from '../../server/data-directory.ts';
import { archiveFilePaths, pruneTimerFile, pruneTimerUnit } from '../archive/files.ts';
import type { Facts, HostFacts } from '../../look/facts.ts';
import type { Command, Goal } from '../../engine/goal.ts';
import { archiveHistoriesCall, keepFormerKeyCall } from './calls.ts';
import { formatConfiguration, formatKeyLine, getCredentials, listRepositoryFiles } from './files.ts';
import {
  describeRepository,
  pgbackrestArgv,
  repositoryFiles,
  type Repository,
} from '../../../region/repository/repository.ts';
import type { RepositoryState } from './state.ts';

function buildProofFile(context: RegionContext, repository: Repository): WantedFile {
  const { ca } = getCredentials(context.passwords, repository);
  return buildWantedFile({
    path: repositoryFiles.proof,
    mode: '0600',
    content: `${hashText(formatConfiguration(context, repository) + ca)}\n`,
    description: 'the record that WAL has reached the repository',
  });
}

/** Whether the region has archived WAL with exactly the settings of the region file. */
export function wasProved(context: RegionContext, repository: Repository, facts: Facts): boolean {
  const proof = buildProofFile(context, repository);
  return Object.values(facts.hosts).some((host) => isFileUpToDate(proof, host));
}

/** Returns undefined until the node has the settings of the region file: with others, it may see another repository. */
export function findSeenState(
  context: RegionContext,
  repository: Repository,
  host: HostFacts,
): RepositoryState | undefined {
  return listFileProblems(listRepositoryFiles(context, repository), host).length === 0 ? host.repository : undefined;
}

/** Returns a node that has the region's data, the primary if there is one. */
export function findInstance({ hosts }: Facts): { readonly node: string; readonly systemId: string } | undefined {
  const all = Object.entries(hosts).flatMap(([node, { data, server }]) =>
    data.state === 'ours' ? { node, systemId: data.systemId, isPrimary: server.state === 'primary' } : [],
  );
  return all.find(({ isPrimary }) => isPrimary) ?? all[0];
}

export function buildRepositoryConfiguredGoal(context: RegionContext, repository: Repository): Goal {
  const files = listRepositoryFiles(context, repository);
  const line = formatKeyLine(getCredentials(context.passwords, repository));
  const keepFormerKey = (on: string): Command => ({
    on,
    summary: `keep a copy of ${repositoryFiles.config}, if it has another key`,
    ...buildGoalCall(keepFormerKeyCall, { file: repositoryFiles.config, line }),
  });
  return {
    id: 'repository/files',
    title: 'pgBackRest is configured on all nodes',
    ...requireOnEachNode(
      context,
      (host) => listFileProblems(files, host),
      (host, on) => [
        ...(host.files[repositoryFiles.config] === undefined ? [] : [keepFormerKey(on)]),
        ...listFileWrites(files, host, on),
      ],
    ),
  };
}

function describeObstacle(seen: RepositoryState | undefined, facts: Facts): string[] {
  if (seen === undefined) return ['pgBackRest is not configured for the repository'];
  switch (seen.state) {
    case 'empty':
      return ['the repository lacks the stanza, or is not the one that the other nodes see'];
    case 'locked':
      return ['the key does not decrypt the repository'];
    case 'unreadable':
      return [`the repository cannot be read: ${seen.because}`];
    case 'used':
      return seen.systemId === (findInstance(facts) ?? seen).systemId
        ? []
        : [`the stanza belongs to another database system, ${seen.systemId}: choose another backup.repository.stanza`];
  }
}

/** A repository that was emptied needs the history of the timelines again. */
const forgetProof = (on: string): Command => ({
  on,
  summary: 'forget an earlier test of archiving',
  run: ['rm', '-f', repositoryFiles.proof],
});

/**
 * An outage of a proved repository must not block the repair of a region. The later goal `repository/archiving` reports
 * it.
 */
export function buildStanzaCreatedGoal(context: RegionContext, repository: Repository): Goal {
  const see = (host: HostFacts) => findSeenState(context, repository, host);
  const create = (facts: Facts): Command => ({
    on: findInstance(facts)?.node ?? context.layout.first.name,
    summary: `create the stanza ${repository.stanza}, if it is missing`,
    run: asServiceUserArgv(...pgbackrestArgv(repository, '--no-online', 'stanza-create')),
  });
  return {
    id: 'repository/stanza',
    title: `${describeRepository(repository)} is the region’s repository, the same one on all nodes`,
    withinSeconds: 10,
    lacks: (facts) =>
      listProblemsOnNodes(context, facts, (host) =>
        see(host)?.state === 'unreadable' && wasProved(context, repository, facts)
          ? []
          : describeObstacle(see(host), facts),
      ),
    commands: (facts) =>
      Object.values(facts.hosts).some((host) => see(host)?.state === 'used')
        ? []
        : [...listNodeNames(context).map(forgetProof), create(facts)],
  };
}

export function buildArchivingProvedGoal(context: RegionContext, repository: Repository): Goal {
  const proof = buildProofFile(context, repository);
  const listProofs = (on: string): Command[] => [
    {
      on,
      summary: 'archive the history of the timelines',
      ...buildGoalCall(
        archiveHistoriesCall,
        { data: context.layout.data, push: pgbackrestArgv(repository, 'archive-push') },
        serviceUser,
      ),
    },
    {
      on,
      summary: 'complete a WAL segment, and wait until the repository has it',
      run: asServiceUserArgv(...pgbackrestArgv(repository, 'check')),
    },
  ];
  return {
    id: 'repository/archiving',
    title: 'WAL has reached the repository, and all nodes can read it',
    withinSeconds: 10,
    lacks: (facts) =>
      listProblemsOnNodes(context, facts, (host) =>
        isFileUpToDate(proof, host)
          ? describeObstacle(findSeenState(context, repository, host), facts)
          : ['archiving is not tested with these settings'],
      ),
    commands: (facts) => {
      const records = requireFiles(context, [proof]).commands(facts);
      return records.length === 0
        ? []
        : [...listProofs(findPrimary(context, facts) ?? context.layout.first.name), ...records];
    },
  };
}

/**
 * The goal that nothing prunes the archive which the repository has replaced. That archive keeps its WAL and backups.
 */
export function buildFormerArchiveRetiredGoal(context: RegionContext): Goal {
  const listLeft = ({ files }: HostFacts) => archiveFilePaths.filter((path) => getOwn(files, path) !== undefined);
  const stopTimer = (on: string): Command => ({
    on,
    summary: `stop ${pruneTimerUnit}`,
    run: ['systemctl', 'disable', '--now', pruneTimerUnit],
  });
  return {
    id: 'repository/former-archive',
    title: 'no job works on a former WAL archive',
    ...requireOnEachNode(
      context,
      (host) => listLeft(host).map((path) => `${path} exists, but the region file no longer needs it`),
      (host, on) => [
        ...(listLeft(host).includes(pruneTimerFile) ? [stopTimer(on)] : []),
        {
          on,
          summary: 'remove the settings of the former archive; its WAL and backups stay',
          run: ['rm', '--', ...listLeft(host)],
        },
        reloadSystemdCommand(on),
      ],
    ),
  };
}
