// Lets a release write a node's records, and format the values that it keeps in the CIB and in PostgreSQL.
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { buildVariable, ownBuild } from '../../../../../lib/host/node-calls/protocol.ts';
import type { Argv } from '../../../../../lib/host/processes/exec.ts';
import type { attributes } from '../../../../../meta/attributes.ts';
import { answerFromRecording } from '../../../../unit/status/history/recording.ts';
import * as given from '../contents.ts';
import { call, load } from './release-code.ts';

const { resource } = given;

export async function writeRecords(tree: string): Promise<void> {
  const { name, record } = given.rewind;
  const voterFile = await load(tree, 'sites/paths.ts#voterFile');
  await call(tree, 'sites/site/saved-state.ts#saveState', given.siteState);
  await call(tree, 'sites/lease/voter-service.ts#writeVoterRecord', voterFile, { ...given.vote, renewed: true });
  await call(tree, 'agent/records/rejoin-job.ts#writeRejoinJobRecord', resource, given.rejoinJob);
  await call(tree, 'agent/records/rewind.ts#writeStartedRewind', given.recordLocation, name);
  await call(tree, 'agent/records/rewind.ts#writePreservedWalRecord', given.recordLocation, name, record);
  await call(tree, 'agent/records/failed-base-backup.ts#recordFailedBackup', resource, given.failedBackup);
}

/** Lets the release save the history of a recorded failover. Returns the entries that the release sees. */
export async function writeHistory(tree: string): Promise<unknown> {
  const recording = readFileSync(join(tree, 'test/recordings/history/2.1.5-plug/db2.txt'), 'utf8');
  const source = { view: { resource, vip: { id: 'pgvip' } }, node: 'db2' };
  const exec = ({ argv }: { argv: Argv }) => ({
    code: 0,
    stdout: answerFromRecording(recording, argv.slice(argv.indexOf('nice') + 1)),
  });
  const history = await call(tree, 'status/history/recorder/saved-history.ts#readOwnHistory', source, 0, exec);
  const { entries, save } = history as { entries: unknown; save: () => void };
  save();
  return entries;
}

const stepLists = {
  'rolling update': 'operate/update/rolling.ts#listRollingSteps',
  restore: 'backup/restore-region/steps.ts#listRestoreSteps',
  'major upgrade': 'operate/update/major.ts#listMajorUpgradeSteps',
};

/**
 * Lets the release record all steps of each procedure, without their effects. Returns the text of procedure.json for
 * each kind.
 */
export async function writeProcedures(tree: string, spec: unknown): Promise<object> {
  // The record is written by a node call, which must reach the executable of this release.
  const env = { PATH: `${join(tree, 'dist')}:/usr/bin:/bin`, [buildVariable]: ownBuild };
  const run = (_node: string, { argv: [program, ...args], input }: { argv: Argv; input?: string }) => ({
    code: 0,
    stdout: execFileSync(program, args, { encoding: 'utf8', env, input }),
  });
  const region = { spec, hosts: { run }, report: () => undefined };
  const file = String(await load(tree, 'operate/update/procedure.ts#procedureFile'));
  const texts: Record<string, string> = {};
  for (const [kind, place] of Object.entries(stepLists)) {
    const procedure = { ...given.procedure, kind, settings: [], finished: [], awaitsAccept: false };
    const steps = (await call(tree, place, region, procedure, { command: 'true', reboot: true })) as readonly object[];
    const idle = steps.map((step) => ({ ...step, run: () => undefined }));
    // The record of a rolling update is removed after its last step, so one more step reads it.
    const keep = () => (texts[kind] = readFileSync(file, 'utf8'));
    const isRolling = kind === 'rolling update';
    const work = isRolling ? { steps: [...idle, { id: 'end', run: keep }] } : { steps: idle, next: 'accept' };
    rmSync(file, { force: true });
    await call(tree, 'operate/update/procedure.ts#runRemainingSteps', region, { procedure, ...work });
    if (!isRolling) keep();
  }
  return texts;
}

export async function formatAgentValues(tree: string): Promise<object> {
  const declared = (await load(tree, 'meta/attributes.ts#attributes')) as typeof attributes;
  return {
    lifetimes: Object.fromEntries(Object.values(declared).map(({ name, lifetime }) => [name(resource), lifetime])),
    timeline: await call(tree, 'agent/rules/election/timeline-record.ts#formatTimelineId', {
      timeline: 26,
      systemIdentifier: given.systemId,
    }),
    repModeConf: await call(tree, 'agent/rules/sync/sync-names.ts#formatRepModeConf', given.standbys, 1),
  };
}

export async function formatJobValues(tree: string): Promise<object> {
  const attribute = String(await call(tree, 'meta/job-results.ts#buildJobAttributeName', 'backup'));
  return {
    jobAttributes: { [attribute]: await call(tree, 'meta/job-results.ts#formatJobResult', given.jobResult) },
    feedSql: await call(tree, 'feed/rules/continuity.ts#formatFeedCommentSql', 'region_1', given.feedRecord),
  };
}
