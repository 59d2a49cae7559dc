// What the recorder writes about regions that are given as data. The history comes from the recorded logs of a real
// failover.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeView, View } from '../../../../lib/pacemaker/cib/region-view.ts';
import { formatJobResult } from '../../../../meta/job-results.ts';
import { findHistoryEntries } from '../../../../status/history/entries.ts';
import { parseNodeRecords } from '../../../../status/history/node-records.ts';
import { splitRecording } from '../../../unit/status/history/recording.ts';
import { buildEntryJson } from '../../../../status/history/report.ts';
import { parseLoggedEvents } from '../../../../status/history/signs.ts';
import { buildRegionRecord } from '../../../../status/present/region-record.ts';
import { buildRegionState } from '../../../../status/report/region-state.ts';
import { root } from '../../../harness/checkout.ts';
import { primaryState } from '../../../unit/status/serve/states.ts';
import { aView, primary, standby } from '../../../unit/operate/roles/pretend-view.ts';

export function jobResult(hoursAgo: number, problem?: string): string {
  const at = Math.floor(Date.now() / 1000) - hoursAgo * 3600;
  return formatJobResult({ endedAt: at, succeededAt: at, problem });
}

export function synchronous(name: string, more: Readonly<Record<string, string>> = {}): NodeView {
  const jobs = { 'cfha-backup': jobResult(5), 'cfha-check': jobResult(4), 'cfha-proof': jobResult(72) };
  return standby(name, {
    attributes: { 'pg-status': 'HS:sync', 'pg-data-status': 'STREAMING|SYNC', ...jobs, ...more },
  });
}

function readEvents() {
  const lines = ['db1', 'db2'].flatMap((node) => {
    const text = readFileSync(join(root, `test/recordings/history/2.1.5-plug/${node}.txt`), 'utf8');
    return parseNodeRecords(splitRecording(text)).lines.map((line) => ({ ...line, node }));
  });
  const events = parseLoggedEvents(
    lines.toSorted((a, b) => a.atMs - b.atMs),
    { resource: 'postgresql', vip: 'pgvip' },
  );
  return findHistoryEntries(events).map(buildEntryJson);
}

/** The record of db1. Without changes the region is healthy, and db1 is its primary. */
export function recordOf(changes: Partial<View> = {}) {
  const view = aView({ nodes: [primary('db1'), synchronous('db2')], ...changes });
  const nodes = view.nodes.map(({ name }, n) => ({ name, address: `10.77.0.${11 + n}` }));
  const state = buildRegionState(view, {
    node: 'db1',
    local: primaryState,
    lags: view.nodes
      .filter(({ role }) => role === 'Unpromoted')
      .map(({ name }, n) => ({ node: name, bytes: n * 4096 })),
    corosync: { name: 'dc1', nodes, twoNode: nodes.length === 2, waitForAll: true },
    fencing: [],
    now: new Date(),
  });
  return { region: buildRegionRecord(state), events: readEvents() };
}
