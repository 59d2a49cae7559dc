import { describe, expect, it } from '@jest/globals';
import type { ResourceState } from '../../../../lib/pacemaker/cib/migration.ts';
import { describeNewBehaviour } from '../../../../operate/migrate/notes.ts';

const running = (parameters: ResourceState['parameters']): ResourceState => ({
  agent: { provider: 'heartbeat', type: 'pgsql' },
  parameters,
  maintenance: false,
  probes: {},
});
const notes = (parameters: ResourceState['parameters']) => describeNewBehaviour(running(parameters), 'db');

describe('what cfha migrate prints before it replaces pgsql', () => {
  it('is nothing for the alias of cfpgsql', () => {
    const state = { ...running({ rep_mode: 'sync' }), agent: { provider: 'cfha', type: 'pgsql' } };
    expect(describeNewBehaviour(state, 'db')).toBe('');
  });

  it('is nothing where the resource behaves as before', () => {
    expect(notes({ rep_mode: 'async', restart_on_promote: 'false' })).toBe('');
  });

  it('is one box for synchronous replication', () => {
    const box = notes({ rep_mode: 'sync' });
    const lines = box.trimEnd().split('\n');
    expect(box).toContain('commits wait longer');
    expect(new Set(lines.map((line) => line.length))).toEqual(new Set([78]));
    expect(lines.filter((line) => line.startsWith('+'))).toHaveLength(2);
  });

  it('has no box if the former behaviour is configured', () => {
    expect(notes({ rep_mode: 'sync', go_alone: 'unproven' })).toBe('');
  });

  it('names restart_on_promote, which starts no new timeline', () => {
    expect(notes({ rep_mode: 'async', restart_on_promote: 'yes' })).toContain('db restart_on_promote=false');
  });
});
