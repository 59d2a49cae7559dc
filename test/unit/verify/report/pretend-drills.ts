// Results of drills, as data.
import type { DrillMeasurements, DrillResult } from '../../../../verify/drills/result.ts';
import type { RegionVerificationResult } from '../../../../verify/region/verify.ts';
import { judgeInspection } from '../../../../status/judge/inspection-judgement.ts';
import { facts } from '../pretend-nodes.ts';

const beganMs = 1_795_617_060_000;
export const played: DrillMeasurements = {
  beganMs,
  brokenMs: beganMs + 2000,
  healthyMs: beganMs + 8000,
  lacks: [],
  primaryAfter: 'db2',
  rebooted: [],
  steps: [{ says: 'the postmaster of db1 is killed <SIGKILL>', atMs: beganMs + 2000, failed: undefined }],
  measure: {
    seconds: 9,
    acknowledged: 250,
    failed: 1,
    uncertain: 2,
    uncertainKept: 1,
    lost: 0,
    lostNumbers: [],
    duplicated: 0,
    gaps: [{ at: 2, seconds: 5 }],
    longestGap: 5,
  },
  perSecond: [45, 46, 20, 0, 0, 0, 0, 40, 48],
  overlap: undefined,
  interrupted: false,
  spans: [
    { node: 'db1', fromMs: beganMs, toMs: beganMs + 2000 },
    { node: 'db2', fromMs: beganMs + 6500, toMs: beganMs + 9000 },
  ],
  phases: [
    { phase: 'detected', atMs: beganMs + 3000, tookMs: 1000, evidence: 'db1: <b>' },
    { phase: 'promoted', atMs: beganMs + 6000, tookMs: 3000, evidence: '' },
    { phase: 'first write', atMs: beganMs + 7000, tookMs: 1000, evidence: '' },
  ],
  lines: [{ node: 'db1', atMs: beganMs + 3000, text: 'Setting fail-count & more' }],
};
export const crash: DrillResult = {
  name: 'crash',
  says: 'the server dies',
  verdict: 'held',
  because: [],
  notes: [],
  primaryBefore: 'db1',
  played,
};
export const broken: DrillResult = { ...crash, name: 'fence', verdict: 'broken', because: ['db2 did not reboot'] };
export const refused: DrillResult = {
  ...crash,
  name: 'panic',
  verdict: 'refused',
  because: ['no kernel of its own'],
  played: undefined,
};
export const notPlayed: DrillResult = {
  ...crash,
  name: 'power',
  verdict: 'not played',
  because: ['after the drill fence …'],
  played: undefined,
};

export function someFindings(changes: Partial<RegionVerificationResult> = {}): RegionVerificationResult {
  const of = facts();
  return {
    subject: 'region',
    verdicts: judgeInspection(of),
    drills: [crash, refused],
    refused: undefined,
    changed: [],
    facts: of,
    beganMs,
    endedMs: beganMs + 60_000,
    ...changes,
  };
}
