import { spawnSync } from 'node:child_process';
import { expect, it } from '@jest/globals';
import { quoted } from '../../../../lib/host/processes/shell.ts';
import { buildRepairScript, buildRouteRemoval, buildTableRemoval } from '../../../../verify/drills/repairs.ts';
import { needing } from '../../skipping.ts';

const runInOwnNetwork = (script: string) =>
  spawnSync('unshare', ['-n', 'sh', '-ec', `ip link set lo up; ip route add 198.51.100.0/24 dev lo; ${script}`], {
    encoding: 'utf8',
  });

it('a failed repair is reported, and neither stops nor is hidden by the next one', () => {
  const input = buildRepairScript([
    { script: 'echo busy; exit 3', problem: 'first' },
    { script: 'true', proof: 'false', problem: 'second' },
    { script: 'false', proof: 'true', problem: 'third' },
  ]);
  expect(spawnSync('sh', { input, encoding: 'utf8' })).toMatchObject({ status: 1, stderr: 'first: busy\nsecond\n' });
});

for (const [program, cause, repair] of [
  ['nft', 'add table inet cfha_verify', buildTableRemoval('inet cfha_verify')],
  ['ip', 'route add unreachable 192.0.2.1', buildRouteRemoval('192.0.2.1')],
  ['ip', 'route add unreachable 2001:db8::1', buildRouteRemoval('2001:db8::1')],
] as const) {
  const fault = `${program} ${cause}`;
  const script = buildRepairScript([repair]);
  needing(`${program} and a network namespace`, runInOwnNetwork(fault).status === 0).describe(
    `the repair of ${fault}`,
    () => {
      it('succeeds before the fault, after it, and once more', () => {
        const undo = `sh -c ${quoted(script)}`;
        expect(runInOwnNetwork([undo, fault, undo, undo].join('\n'))).toMatchObject({ status: 0, stderr: '' });
      });

      it.each([
        ['the removal has no effect', `case "$*" in *delete*) ;; *) command ${program} "$@" ;; esac`],
        ['nothing can be listed', 'return 1'],
      ])('fails if %s', (_, body) => {
        const broken = `${program}() { ${body}; }\n${script}`;
        expect(runInOwnNetwork(`${fault}; sh -c ${quoted(broken)}`)).toMatchObject({
          status: 1,
          stderr: `${repair.problem}\n`,
        });
      });
    },
  );
}
