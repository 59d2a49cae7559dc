// What delays a shutdown of the primary, for which a switchover is refused.
import { describe, expect, it } from '@jest/globals';
import { parseShutdownBlockers, listKnownReceivers } from '../../../operate/roles/switchover/shutdown-blockers.ts';
import type { View } from '../../../lib/pacemaker/cib/region-view.ts';

const row = { in_recovery: false, waiting: 0, command: 'PASSWORD=secret push', silent: '[]' };

describe('what a shutdown would wait for', () => {
  it('is nothing on a healthy primary, on a standby, and where nothing is known', () => {
    expect(parseShutdownBlockers({ ...row, waiting: 10 }, ['db1', 'db2'])).toEqual([]);
    expect(parseShutdownBlockers({ ...row, in_recovery: true, waiting: 500 }, [])).toEqual([]);
    for (const unknown of [undefined, {}, { in_recovery: false, silent: 'garbage' }])
      expect(parseShutdownBlockers(unknown, [])).toEqual([]);
  });

  it('is the archiver with many files, with their number, and without the command, which may hold a secret', () => {
    const held = parseShutdownBlockers({ ...row, waiting: 100 }, []);
    expect(held).toEqual([expect.stringMatching(/^100 WAL files wait for the archiver \(show archive_command;/)]);
    expect(held.join()).not.toContain('secret');
  });

  it('is a receiver that has stopped, with its name, process and address, and no standby of the cluster', () => {
    const silent = JSON.stringify([['app', 4711, '10.0.0.9/32', 40], ['DB2', 4712, '10.0.0.2/32', 40], ['x'], 5]);
    expect(parseShutdownBlockers({ ...row, silent }, ['db1', 'db2'])).toEqual([
      'the WAL receiver app (pid 4711, 10.0.0.9/32), which is not in the cluster, has confirmed nothing for 40 s',
      expect.stringContaining('the WAL receiver x (pid undefined'),
    ]);
  });

  it('is no standby outside the cluster that the resource names', () => {
    const nodes = [{ name: 'DB1' }, { name: 'db2' }] as unknown as View['nodes'];
    const known = listKnownReceivers({ nodes, parameters: { external_standby_node_list: ' Remote1  remote2' } });
    expect(known).toEqual(['db1', 'db2', 'remote1', 'remote2']);
    expect(listKnownReceivers({ nodes, parameters: {} })).toEqual(['db1', 'db2']);
    const silent = JSON.stringify([['Remote1', 4711, '10.0.0.9/32', 40]]);
    expect(parseShutdownBlockers({ ...row, silent }, known)).toEqual([]);
  });
});
