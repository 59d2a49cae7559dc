import { describe, expect, it } from '@jest/globals';
import { statusProblems } from '../../../meta/status/problems.ts';
import { statusWarnings } from '../../../meta/status/warnings.ts';
import { diagnoseRegion } from '../../../diagnose/diagnosis.ts';
import { diagnosisSteps } from '../../../diagnose/steps.ts';
import { formatDiagnosis } from '../../../diagnose/text.ts';
import { staticChecks } from '../../../verify/static/checks.ts';
import type { VerifyFacts } from '../../../verify/static/facts.ts';
import { aNode, aServer, facts, recorded } from '../verify/pretend-nodes.ts';

const now = new Date('2026-12-24T12:00:00Z');

function listBrokenSteps(of: VerifyFacts) {
  const { steps, first } = diagnoseRegion(of, 'dc1.yaml', now);
  return {
    first,
    steps: steps
      .filter(({ verdict }) => verdict === 'broken')
      .map(({ says, command, found }) => [says, command, found.map(({ code }) => code)]),
  };
}

describe('the steps of a diagnosis', () => {
  it('name codes that exist, and every problem of cfha status', () => {
    const codes = diagnosisSteps.flatMap((step) => step.codes);
    const known = [...staticChecks.map(({ code }) => code), ...Object.keys({ ...statusProblems, ...statusWarnings })];
    expect(codes.filter((code) => !known.includes(code))).toEqual([]);
    expect(Object.keys(statusProblems).filter((code) => !codes.includes(code))).toEqual([]);
    expect(codes.toSorted()).toEqual([...new Set(codes)].toSorted());
  });

  it('find nothing in a healthy region', () => {
    expect(listBrokenSteps(facts())).toEqual({ first: undefined, steps: [] });
  });

  it('name the exact command of cfha status first', () => {
    const disconnected = recorded.replace('STREAMING|ASYNC', 'DISCONNECT');
    const advice =
      'if the return of db2 to streaming stands still for 30 s: cfha restart db2; if that does not help: cfha explain --on db2';
    expect(listBrokenSteps(facts({}, disconnected))).toEqual({
      first: advice,
      steps: [
        ['every standby receives and replays the primary’s WAL', advice, ['STANDBY_DISCONNECTED', 'STANDBYS_STREAM']],
      ],
    });
  });

  it('name the node that is not reached, and the region file', () => {
    const ports = [{ to: 'db2', ok: false, says: 'no connection to TCP port 5432' }];
    const { first, steps } = listBrokenSteps(facts({ nodes: [aNode('db1', { ports }), aNode('db2')] }));
    expect(first).toBe('cfha bootstrap dc1.yaml --check');
    expect(steps.map(([says]) => says)).toEqual(['the nodes reach each other: links, firewalls and names']);
    const locked = listBrokenSteps(facts({ nodes: [aNode('db1'), aNode('db2', { lock: true })] }));
    expect(locked.first).toBe('cfha unlock db2');
  });

  it('report a server that does not answer, although Pacemaker has it as running', () => {
    const { steps } = listBrokenSteps(facts({ nodes: [aNode('db1', { server: undefined }), aNode('db2')] }));
    expect(steps[0]?.[2]).toEqual(['SERVER_SILENT', 'SERVERS_ANSWER']);
  });

  it('leave open what could not be judged', () => {
    const { steps } = diagnoseRegion(facts({ nodes: [], silent: {} }), undefined, now);
    expect(steps.find(({ says }) => says === 'clocks agree')?.verdict).toBe('unknown');
  });

  it('fit into 80 columns, with commands in one line', () => {
    const failing = aServer({ archiver: { last: '', failed: 3, failing: true } });
    const text = formatDiagnosis(
      diagnoseRegion(facts({ nodes: [aNode('db1', { server: failing }), aNode('db2')] }), 'dc1.yaml', now),
    );
    expect(text).toContain(`FAIL C.1 the WAL that a standby requests exists, in a slot or in the archive
         - db1: the last attempt to archive WAL failed (3 failures)\n           (ARCHIVE_WORKS)
         Run: cfha check archive --on db1
`);
    expect(text.endsWith('1 of 17 steps found a problem. Begin with:\n  cfha check archive --on db1\n')).toBe(true);
    expect(text.split('\n').filter((line) => line.length > 80)).toEqual([]);
  });
});
