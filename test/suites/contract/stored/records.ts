// Today's code reads the records, votes, attributes and history that a release has written.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { readFailedBackup } from '../../../../agent/records/failed-base-backup.ts';
import { readRejoinJobRecord } from '../../../../agent/records/rejoin-job.ts';
import { readPreservedWalRecord, readStartedRewind } from '../../../../agent/records/rewind.ts';
import { parseTimelineId } from '../../../../agent/rules/election/timeline-record.ts';
import { parseRepModeConf } from '../../../../agent/rules/sync/sync-names.ts';
import { parseProcedure, procedureFile } from '../../../../lib/node/procedure/record.ts';
import { parseFeedRecord } from '../../../../feed/rules/continuity.ts';
import { attributes } from '../../../../meta/attributes.ts';
import { readJobResult } from '../../../../meta/job-results.ts';
import { findHistoryEntries } from '../../../../status/history/entries.ts';
import { parseNodeRecords, savedLinesFile } from '../../../../status/history/node-records.ts';
import { splitRecording } from '../../../unit/status/history/recording.ts';
import { parseLoggedEvents } from '../../../../status/history/signs.ts';
import { readVoterRecord } from '../../../../sites/lease/voter-service.ts';
import { voterFile } from '../../../../sites/paths.ts';
import { readState } from '../../../../sites/site/saved-state.ts';
import { readStored } from '../../../harness/packages/stored.ts';
import * as given from './contents.ts';

type Texts = Readonly<Record<string, string>>;
type Values = Record<'timeline' | 'repModeConf' | 'feedSql', string> &
  Record<'lifetimes' | 'jobAttributes' | 'procedures', Texts> & { history: readonly object[] };

const { resource } = given;
const readValues = (release: string): Values => readStored(release, 'values') as Values;

export function openSiteRecords(release: string): void {
  assert.deepEqual(readState(), given.siteState);
  assert.deepEqual(readVoterRecord(voterFile), { ...given.vote, renewed: !given.isFirstRelease(release) });
}

export function openAgentValues(release: string): void {
  const { lifetimes, timeline, repModeConf } = readValues(release);
  const declared = Object.values(attributes).map(({ name, lifetime }) => [name(resource), lifetime]);
  assert.partialDeepStrictEqual(Object.fromEntries(declared), lifetimes);
  assert.deepEqual(parseTimelineId(timeline), { timeline: '0000001A', system: given.systemId });
  assert.deepEqual(parseRepModeConf(repModeConf), given.standbys);
  assert.deepEqual(readRejoinJobRecord(resource), given.rejoinJob);
}

export function openRejoinRecords(): void {
  assert.equal(readStartedRewind(given.recordLocation), given.rewind.name);
  assert.deepEqual(readPreservedWalRecord(given.recordLocation, given.rewind.name), given.rewind.record);
  assert.deepEqual(readFailedBackup(resource), { ...given.failedBackup, count: 1 });
}

export function openJobValues(release: string): void {
  const { jobAttributes, feedSql } = readValues(release);
  assert.deepEqual(readJobResult(jobAttributes, 'backup'), given.jobResult);
  assert.deepEqual(parseFeedRecord(feedSql.split("'")[1] ?? null), given.feedRecord);
}

export function openProcedures(release: string): void {
  assert.equal(parseProcedure(readFileSync(procedureFile, 'utf8'))?.kind, 'major upgrade');
  for (const [kind, text] of Object.entries(readValues(release).procedures)) {
    const read = parseProcedure(text);
    const isRolling = kind === 'rolling update';
    const finished = isRolling
      ? ['reboot:db2', 'switchover:db2', 'reboot:db1']
      : ['stop-region', 'swap', 'start-region', 'clone:db1'];
    assert.partialDeepStrictEqual(read, { ...given.procedure, kind, finished, awaitsAccept: !isRolling });
    const stored = JSON.parse(text) as { done?: unknown[]; finished?: unknown[] };
    assert.equal(new Set(read?.finished).size, (stored.done ?? stored.finished)?.length);
  }
}

/** The node's logs are rotated away, so only the saved history is left. */
export function openHistory(release: string): void {
  const outputs = { ...splitRecording('@clock 0.0 +0000 UTC\n'), saved: readFileSync(savedLinesFile, 'utf8') };
  const lines = parseNodeRecords(outputs).lines.map((line) => ({ ...line, node: 'db2' }));
  const entries = findHistoryEntries(parseLoggedEvents(lines, { resource, vip: 'pgvip' }));
  assert.notEqual(entries.length, 0);
  assert.partialDeepStrictEqual(entries, readValues(release).history);
}
