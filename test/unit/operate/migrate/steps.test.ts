import { describe, expect, it } from '@jest/globals';
import {
  agentNames,
  nextMigrationStep,
  otherAgent,
  listMonitorExitCodes,
  type MigrationStep,
  type MigrationProgress,
  type TargetAgent,
} from '../../../../operate/migrate/steps.ts';
import { parseResourceState, type ResourceState } from '../../../../lib/pacemaker/cib/migration.ts';
import { agentAlias, type AgentName } from '../../../../meta/agent-names.ts';

/** A simulated running cluster. `lacking`: nodes on which the new agent is not installed. */
class PretendCluster {
  now: ResourceState;
  readonly lacking: readonly string[];
  readonly first: AgentName;
  constructor(name: TargetAgent | 'alias', lacking: readonly string[] = []) {
    const agent = name === 'alias' ? agentAlias : agentNames[name];
    const probes = { db1: { ...agent, code: 8, recurring: true }, db2: { ...agent, code: 0, recurring: true } };
    this.now = { agent, parameters: {}, maintenance: false, probes };
    this.lacking = lacking;
    this.first = agent;
  }
  act(move: MigrationStep): void {
    if (move.do === 'maintenance on') this.now = { ...this.now, maintenance: true };
    if (move.do === 'wait') this.endMonitors();
    if (move.do === 'maintenance off') this.now = { ...this.now, maintenance: false };
    if (move.do === 'set agent') this.now = { ...this.now, agent: move.agent };
    if (move.do === 'refresh') this.refresh(move.node);
  }
  /** Pacemaker needs a moment to stop them. */
  endMonitors(): void {
    const probes = Object.entries(this.now.probes).map(([node, probe]) => [
      node,
      probe && { ...probe, recurring: false },
    ]);
    this.now = { ...this.now, probes: Object.fromEntries(probes) as ResourceState['probes'] };
  }
  refresh(node: string): void {
    const agent = this.now.agent ?? agentNames.pgsql;
    const code = agent !== this.first && this.lacking.includes(node) ? 5 : node === 'db1' ? 8 : 0;
    this.now = { ...this.now, probes: { ...this.now.probes, [node]: { ...agent, code, recurring: false } } };
  }
}

function isEnd({ do: move }: MigrationStep, { done, rollback }: MigrationProgress): boolean {
  return move === 'finished' || (move === 'refused' && (done.length === 0 || rollback !== undefined));
}

function play(
  cluster: PretendCluster,
  target: TargetAgent,
  { killAfter = Infinity, started }: { killAfter?: number; started?: MigrationProgress } = {},
): { moves: string[]; end: MigrationStep | undefined } {
  let progress: MigrationProgress = started ?? {
    resource: 'postgresql',
    target,
    done: [],
    before: listMonitorExitCodes(cluster.now),
    firstAgent: cluster.now.agent,
  };
  const moves: string[] = [];
  for (let n = 0; n < Math.min(20, killAfter); n++) {
    const move = nextMigrationStep(cluster.now, progress);
    moves.push(move.do === 'refresh' ? `refresh ${move.node}` : move.do);
    if (isEnd(move, progress)) return { moves, end: move };
    cluster.act(move);
    progress =
      move.do === 'refused' ? { ...progress, rollback: move.because } : { ...progress, done: [...progress.done, move] };
  }
  return { moves, end: undefined };
}

describe('a resource with the alias ocf:cfha:pgsql', () => {
  it('has the agent cfpgsql already', () => {
    expect(play(new PretendCluster('alias'), 'cfpgsql').end).toEqual({ do: 'finished', nothingDone: true });
  });

  it('is probed again by the pgsql agent, although both have the same type', () => {
    const cluster = new PretendCluster('alias');
    expect(play(cluster, 'pgsql').moves.slice(2, 6)).toEqual([
      'set agent',
      'refresh db2',
      'refresh db1',
      'maintenance off',
    ]);
    expect(cluster.now.agent).toEqual(agentNames.pgsql);
  });

  it('has the alias again after a rollback', () => {
    const cluster = new PretendCluster('alias', ['db2']);
    expect(play(cluster, 'pgsql').end).toMatchObject({ do: 'refused' });
    expect(cluster.now).toMatchObject({
      agent: agentAlias,
      maintenance: false,
      probes: { db2: { ...agentAlias, code: 0 } },
    });
  });
});

describe('a migration', () => {
  it.each(['cfpgsql', 'pgsql'] as const)('to %s changes the agent only in maintenance mode', (target) => {
    const { moves } = play(new PretendCluster(otherAgent(target)), target);
    expect(moves).toEqual([
      'maintenance on',
      'wait',
      'set agent',
      'refresh db2',
      'refresh db1',
      'maintenance off',
      'finished',
    ]);
  });

  it('done already does nothing', () => {
    expect(play(new PretendCluster('cfpgsql'), 'cfpgsql')).toEqual({
      moves: ['finished'],
      end: { do: 'finished', nothingDone: true },
    });
  });

  it('to an agent that a node lacks is taken back', () => {
    const cluster = new PretendCluster('pgsql', ['db2']);
    const { end } = play(cluster, 'cfpgsql');
    expect(end).toMatchObject({ do: 'refused' });
    expect(end?.do === 'refused' && end.because).toContain('db2: 5 instead of 0');
    expect(cluster.now).toMatchObject({ agent: agentNames.pgsql, maintenance: false });
  });

  it('killed after any move and called again, ends in the new agent or says what the administrator has to do', () => {
    for (let n = 1; n < 7; n++) {
      const cluster = new PretendCluster('pgsql');
      play(cluster, 'cfpgsql', { killAfter: n });
      const { end } = play(cluster, 'cfpgsql');
      const told = end?.do === 'refused' && end.because.includes('maintenance-mode=false');
      expect([n, end?.do === 'finished' || told]).toEqual([n, true]);
    }
  });

  it('killed after the new agent was asked, is never ended where a node lacks it', () => {
    const cluster = new PretendCluster('pgsql', ['db2']);
    play(cluster, 'cfpgsql', { killAfter: 5 });
    const { end } = play(cluster, 'cfpgsql');
    expect(end).toMatchObject({ because: expect.stringContaining('db2: 5') });
    expect(cluster.now.maintenance).toBe(true);
  });

  it('killed while it asks the new agent, asks again', () => {
    const cluster = new PretendCluster('pgsql');
    play(cluster, 'cfpgsql', { killAfter: 4 });
    expect(play(cluster, 'cfpgsql').moves).toEqual(['refresh db1', 'maintenance off', 'finished']);
  });

  it('killed while the old agent is put back, names the command that ends that', () => {
    const cluster = new PretendCluster('pgsql', ['db2']);
    play(cluster, 'cfpgsql', { killAfter: 7 });
    expect(cluster.now).toMatchObject({ agent: agentNames.pgsql, maintenance: true });
    expect(play(cluster, 'cfpgsql').end).toMatchObject({
      do: 'refused',
      because: expect.stringContaining('cfha migrate postgresql --back --yes'),
    });
    expect(play(cluster, 'pgsql').moves).toEqual(['refresh db2', 'refresh db1', 'maintenance off', 'finished']);
  });

  it('done already, does not end the administrator’s maintenance mode', () => {
    const cluster = new PretendCluster('cfpgsql');
    cluster.now = { ...cluster.now, maintenance: true };
    expect(play(cluster, 'cfpgsql')).toMatchObject({
      moves: ['refused'],
      end: { because: expect.stringContaining('maintenance-mode=false') },
    });
  });

  it.each([
    ['without a primary', { db1: 0, db2: 0 }],
    ['with two primaries', { db1: 8, db2: 8 }],
    ['with a stopped standby', { db1: 8, db2: 7 }],
  ])('of a region %s is refused before anything is changed', (_, codes) => {
    const cluster = new PretendCluster('pgsql');
    cluster.now = {
      ...cluster.now,
      probes: Object.fromEntries(
        Object.entries(codes).map(([node, code]) => [node, { ...agentNames.pgsql, code, recurring: true }]),
      ),
    };
    expect(play(cluster, 'cfpgsql').moves).toEqual(['refused']);
  });

  it('back is refused while a parameter stands there that pgsql does not know', () => {
    const cluster = new PretendCluster('cfpgsql');
    cluster.now = { ...cluster.now, parameters: { pgdata: '/d', passfile: '/p' } };
    expect(play(cluster, 'pgsql').end).toMatchObject({ because: expect.stringContaining('passfile') });
  });

  describe('whose maintenance mode another administrator ends before the new agent is probed', () => {
    const endEarly = () => {
      const cluster = new PretendCluster('pgsql');
      const done = ['maintenance on', 'set agent'].map((step) => ({ do: step }) as MigrationStep);
      const progress: MigrationProgress = {
        resource: 'postgresql',
        target: 'cfpgsql',
        done,
        before: listMonitorExitCodes(cluster.now),
      };
      cluster.now = { ...cluster.now, agent: agentNames.cfpgsql, maintenance: false };
      return { cluster, progress };
    };

    it('is finished when the new agent reports a primary and its standbys, and tells that PostgreSQL may have restarted', () => {
      const { cluster, progress } = endEarly();
      expect(nextMigrationStep(cluster.now, progress)).toMatchObject({
        do: 'wait',
        for: expect.stringContaining('another administrator'),
      });
      cluster.now = {
        ...cluster.now,
        probes: {
          db1: { ...agentNames.cfpgsql, code: 0, recurring: true },
          db2: { ...agentNames.cfpgsql, code: 0, recurring: true },
        },
      };
      expect(nextMigrationStep(cluster.now, progress)).toMatchObject({ do: 'wait' });
      cluster.refresh('db1');
      expect(nextMigrationStep(cluster.now, progress)).toEqual({
        do: 'finished',
        nothingDone: false,
        endedEarly: true,
      });
    });

    it('is taken back only in maintenance mode, after the monitors have ended', () => {
      const { cluster, progress } = endEarly();
      cluster.now = {
        ...cluster.now,
        probes: {
          db1: { ...agentNames.cfpgsql, code: 8, recurring: true },
          db2: { ...agentNames.cfpgsql, code: 7, recurring: true },
        },
      };
      expect(play(cluster, 'cfpgsql', { started: { ...progress, rollback: 'too late' } }).moves).toEqual([
        'maintenance on',
        'wait',
        'set agent',
        'refresh db2',
        'refresh db1',
        'maintenance off',
        'refused',
      ]);
      expect(cluster.now).toMatchObject({ agent: agentNames.pgsql, maintenance: false });
    });
  });

  it('back may replace such a parameter together with the agent', () => {
    const cluster = new PretendCluster('cfpgsql');
    const running = { ...cluster.now, parameters: { passfile: '/p' } };
    const progress = {
      resource: 'postgresql',
      target: 'pgsql',
      done: [],
      before: listMonitorExitCodes(running),
    } as const;
    expect(nextMigrationStep(running, progress)).toMatchObject({ do: 'refused' });
    expect(nextMigrationStep(running, { ...progress, replacesParameters: true })).toEqual({ do: 'maintenance on' });
  });

  it('sets maintenance mode once, and waits until it is in force', () => {
    const cluster = new PretendCluster('pgsql');
    const done: readonly MigrationStep[] = [{ do: 'maintenance on' }];
    const progress: MigrationProgress = {
      resource: 'postgresql',
      target: 'cfpgsql',
      done,
      before: listMonitorExitCodes(cluster.now),
    };
    expect(nextMigrationStep(cluster.now, progress)).toEqual({ do: 'wait', for: 'maintenance mode' });
  });

  it('of another agent is refused', () => {
    const cluster = new PretendCluster('pgsql');
    cluster.now = { ...cluster.now, agent: { provider: 'heartbeat', type: 'pgsqlms' } };
    expect(play(cluster, 'cfpgsql').end).toMatchObject({ because: expect.stringContaining('ocf:heartbeat:pgsqlms') });
  });
});

describe('the CIB of a running cluster', () => {
  const operation = (name: string, call: number, code: number) =>
    `<lrm_rsc_op operation="${name}" interval="${name === 'monitor' ? 4000 : 0}" call-id="${call}" rc-code="${code}"/>`;
  const node = (name: string, operations: string) =>
    `<node_state uname="${name}" join="member"><lrm><lrm_resources><lrm_resource id="pg" provider="heartbeat" type="pgsql">${operations}</lrm_resource></lrm_resources></lrm></node_state>`;
  const cib = (states: string) =>
    `<cib><configuration><crm_config><cluster_property_set><nvpair name="maintenance-mode" value="true"/></cluster_property_set></crm_config>
     <resources><clone><primitive id="pg" class="ocf" provider="heartbeat" type="pgsql"><instance_attributes><nvpair name="pgdata" value="/d"/><nvpair name="restart_on_promote" value="true"/></instance_attributes></primitive></clone></resources>
     </configuration><status>${states}</status></cib>`;

  it('tells agent, parameters, maintenance mode and what runs where, notifications aside', () => {
    const primary = node('db1', operation('promote', 3, 0) + operation('start', 2, 0) + operation('notify', 5, 0));
    const standby = node('db2', operation('monitor', 4, 0) + operation('start', 2, 0));
    expect(parseResourceState(cib(primary + standby + '<node_state uname="db3" join="down"/>'), 'pg')).toEqual({
      agent: agentNames.pgsql,
      parameters: { pgdata: '/d', restart_on_promote: 'true' },
      maintenance: true,
      probes: {
        db1: { ...agentNames.pgsql, code: 8, recurring: false },
        db2: { ...agentNames.pgsql, code: 0, recurring: true },
      },
    });
  });

  it('does not take a monitor from before a stop for one that is repeated', () => {
    const running = parseResourceState(cib(node('db1', operation('monitor', 3, 8) + operation('start', 7, 0))), 'pg');
    expect(running.probes).toEqual({ db1: { ...agentNames.pgsql, code: 0, recurring: false } });
  });

  it('of another kind is refused', () => {
    expect(() => parseResourceState('<other/>', 'pg')).toThrow('not a CIB');
    expect(() => parseResourceState('', 'pg')).toThrow();
  });
});
