import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { parseRegionView } from '../../../../lib/pacemaker/cib/region-view.ts';
import { OperationalError } from '../../../../lib/host/processes/exec.ts';
import { parseUnreachableNodes } from '../../../../lib/pacemaker/corosync/links.ts';
import { parseFenceHistory } from '../../../../lib/pacemaker/fencing/history.ts';
import { describeCibQueryFailure } from '../../../../status/collect/cib-query.ts';

const recorded = readFileSync(join(import.meta.dirname, '../../../recordings/cibadmin/2.1.5/region.xml'), 'utf8');
const answer = (stdout: string) => ({ code: 0, stdout, stderr: '' });

/** True if the reader returns a value or throws `OperationalError`. */
function readable(read: () => unknown): boolean {
  try {
    read();
    return true;
  } catch (error) {
    return error instanceof OperationalError;
  }
}

describe('the region in a CIB', () => {
  it('is read from a recorded one', () => {
    expect(parseRegionView(answer(recorded), undefined)).toMatchObject({
      resource: 'postgresql',
      clone: 'postgresql-clone',
      nodes: [
        { name: 'db1', online: true, role: 'Promoted', standby: false, failures: 0 },
        { name: 'db2', online: true, role: 'Unpromoted' },
      ],
      vip: { address: '10.77.0.100', on: 'db1' },
      devices: [{ id: 'fencing', failed: false }],
      quorate: true,
      maintenance: false,
      stonith: true,
      bans: [],
    });
  });

  it('knows that a former primary which is being started is none', () => {
    const file = join(import.meta.dirname, '../../../recordings/cibadmin/2.1.5/starting-again.xml');
    const { nodes, vip } = parseRegionView(answer(readFileSync(file, 'utf8')), undefined);
    expect(nodes.map(({ name, role }) => [name, role])).toEqual([
      ['db1', 'Promoted'],
      ['db2', undefined],
    ]);
    expect(vip?.on).toBe('db1');
  });

  it('knows that an address which is being started is not there yet', () => {
    const pending =
      '<lrm_rsc_op id="pgvip_last_0" operation="start" call-id="-1" rc-code="193" op-status="-1" interval="0"/>';
    const again = recorded.replace(/<lrm_rsc_op id="pgvip_last_0"[^>]*operation="start"[^>]*>/, pending);
    expect(again).toContain(pending);
    expect(parseRegionView(answer(again), undefined).vip?.on).toBeUndefined();
  });

  it('knows that fencing is off by any word and by either name', () => {
    const off = (name: string, value: string) =>
      recorded.replace(/name="stonith-enabled" value="true"/, `name="${name}" value="${value}"`);
    for (const [name, value] of [
      ['stonith-enabled', 'off'],
      ['stonith-enabled', 'No'],
      ['stonith-enabled', '0'],
      ['fencing-enabled', 'false'],
    ] as const)
      expect([name, value, parseRegionView(answer(off(name, value)), undefined).stonith]).toEqual([name, value, false]);
  });

  describe('names the virtual IP of the clients', () => {
    const address = (id: string, ip: string) =>
      `<primitive id="${id}" class="ocf" type="IPaddr2" provider="heartbeat"><instance_attributes id="${id}-a"><nvpair id="${id}-ip" name="ip" value="${ip}"/></instance_attributes></primitive>`;
    const follows = (id: string, role: string) =>
      `<rsc_colocation id="c-${id}" rsc="${id}" with-rsc="postgresql-clone" with-rsc-role="${role}" score="INFINITY"/>`;
    const masterIp = (ip: string) => recorded.replace(/(name="master_ip" value=")[^"]*/, `$1${ip}`);
    const withMore = (resources: string, constraints: string, ip = '10.77.0.101') =>
      masterIp(ip)
        .replace('<resources>', `<resources>${resources}`)
        .replace('<constraints>', `<constraints>${constraints}`);

    it.each([
      ['beside one for standbys', withMore(address('rep', '10.77.0.101'), follows('rep', 'Promoted')), 'pgvip'],
      [
        'in a group with one for standbys',
        withMore(
          `<group id="addresses">${address('vip-rep', '10.77.0.101')}${address('vip-master', '10.77.0.102')}</group>`,
          follows('addresses', 'Master'),
        ).replace(/<rsc_colocation rsc="pgvip"[^>]*>/, ''),
        'vip-master',
      ],
      [
        'beside one that follows a standby',
        withMore(address('ro', '10.77.0.102'), follows('ro', 'Unpromoted'), '10.77.0.100'),
        'pgvip',
      ],
      ['beside one that follows nothing', withMore(address('other', '10.77.0.102'), '', '10.77.0.100'), 'pgvip'],
      ['that is the one for standbys too', recorded, 'pgvip'],
      ['that follows nothing', recorded.replace(/<rsc_colocation [^>]*>/, ''), 'pgvip'],
    ])('%s', (_, cib, id) => {
      expect(parseRegionView(answer(cib), 'postgresql').vip?.id).toBe(id);
    });

    it('or none', () => {
      const without = masterIp('10.77.0.101').replace(/<rsc_colocation [^>]*>/, '');
      expect(parseRegionView(answer(without), 'postgresql').vip).toBeUndefined();
    });
  });

  it.each([
    ['node="db1" score="50"/>', { avoids: false, bans: false }],
    ['node="db1" role="Promoted" score="-50"/>', { avoids: true, isAdvisory: true }],
    ['node="db1" score="-INFINITY"/>', { avoids: true, bans: true }],
    ['node="db1" role="Promoted" score="-INFINITY"/>', { avoids: true, bans: false }],
    ['><rule id="r" score="50"/><rule id="s" role="Promoted" score="-INFINITY"/></rsc_location>', { avoids: true }],
  ])('reads the score of the location constraint %s', (rest, expected) => {
    const cib = recorded.replace('<constraints>', `<constraints><rsc_location id="b" rsc="postgresql-clone" ${rest}`);
    expect(parseRegionView(answer(cib), 'postgresql').bans).toMatchObject([expected]);
  });

  it('tells failures, constraints, standby and maintenance', () => {
    const changed = recorded
      .replace(
        '<nvpair id="status-2-.feature-set"',
        '<nvpair id="f" name="fail-count-postgresql#promote_0" value="INFINITY"/><nvpair id="status-2-.feature-set"',
      )
      .replace(
        '<constraints>',
        '<constraints><rsc_location id="b" rsc="postgresql-clone"><rule id="r" score="-INFINITY"><expression id="e" attribute="#uname" operation="eq" value="db1"/></rule></rsc_location>',
      )
      .replace('<nvpair id="nodes-2-', '<nvpair id="s" name="standby" value="on"/><nvpair id="nodes-2-')
      .replace('name="have-watchdog" value="false"', 'name="maintenance-mode" value="true"');
    const view = parseRegionView(answer(changed), 'postgresql');
    expect(view).toMatchObject({ maintenance: true, bans: [{ id: 'b', node: 'db1' }] });
    expect(view.nodes[1]).toMatchObject({ failures: Infinity, standby: true, reason: undefined });
    const failed = recorded
      .replaceAll('rc-code="0"', 'rc-code="1"')
      .replaceAll('exit-reason=""', 'exit-reason="[FORMER_PRIMARY_LOCKED] locked"');
    expect(parseRegionView(answer(failed), 'postgresql').nodes[1]?.reason).toBe('[FORMER_PRIMARY_LOCKED] locked');
  });

  it('is refused when it is something else, with the resources there are', async () => {
    expect(() => parseRegionView(answer(recorded), 'mysql')).toThrow(/has: postgresql/);
    const cut = (text: string) => fc.integer({ min: 0, max: text.length - 1 }).map((at) => text.slice(0, at));
    await fc.assert(
      fc.property(fc.oneof(fc.string(), cut(recorded)), (text) =>
        readable(() => parseRegionView(answer(text), undefined)),
      ),
    );
  });
});

describe('the history of fencing', () => {
  const event = (completed: string, status: string) =>
    `<fence_event action="reboot" target="db2" client="c" origin="db1" status="${status}" completed="${completed}"/>`;
  const read = (...events: readonly string[]) =>
    parseFenceHistory(answer(`<pacemaker-result><fence_history>${events.join('')}</fence_history></pacemaker-result>`));

  it('leaves out that a machine was switched on', () =>
    expect(read(event('2026-11-25 06:00:00Z', 'success').replace('reboot', 'on'))).toEqual([]));

  it('has the oldest first and those under way last, in any time zone', () => {
    const found = read(
      '<fence_event action="reboot" target="db1" client="c" origin="db2" status="pending"/>',
      event('2026-11-25 08:30:00 +02:00', 'success'),
      event('2026-11-25 07:00:00.123456Z', 'failed'),
      event('2026-11-25 06:00:00Z', 'success'),
    );
    expect(found.map(({ target, status, endedMs }) => [target, status, endedMs])).toEqual([
      ['db2', 'success', Date.UTC(2026, 10, 25, 6)],
      ['db2', 'success', Date.UTC(2026, 10, 25, 6, 30)],
      ['db2', 'failed', Date.UTC(2026, 10, 25, 7, 0, 0, 123)],
      ['db1', 'pending', undefined],
    ]);
  });

  it('is empty if the output is something else', async () => {
    await fc.assert(fc.property(fc.string(), (text) => parseFenceHistory(answer(text)).length === 0));
  });
});

describe('the links of Corosync', () => {
  const links = (...states: readonly string[]) =>
    answer(
      `Local node ID 1, transport knet\nLINK ID 0 udp\n\taddr\t= 10.77.0.11\n\tstatus:\n${states.map((state) => `\t\tnodeid:          ${state}\n`).join('')}`,
    );

  it.each([
    ['all connected', ['1:\tlocalhost', '2:\tconnected'], []],
    ['one node without a link', ['1:\tlocalhost', '2:\tdisconnected', '3:\tconnected'], ['2']],
    ['one of two links connected', ['2:\tdisconnected', '2:\tconnected'], []],
    ['Corosync 3.0', ['1:\tlink enabled:1\tlink connected:1', '2:\tlink enabled:1\tlink connected:0'], ['2']],
  ])('%s', (_, states, expected) => expect(parseUnreachableNodes(links(...states))).toEqual(expected));
});

describe('a cluster that does not answer', () => {
  it.each([
    ['a missing right', {}, 1000, /^only root may read.*sudo/],
    ['a host without Pacemaker', { failure: 'not found' }, 0, /not installed.*on a node/],
    ['a stopped cluster', {}, 0, /systemctl status pacemaker/],
  ] as const)('is reported as %s', (_, result, uid, expected) => {
    expect(describeCibQueryFailure(result, uid)).toMatch(expected);
  });
});
