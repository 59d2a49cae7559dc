// The generated files against their readers: a good one is accepted and has its meaning, and a bad one replaces
// nothing.
import assert from 'node:assert/strict';
import { formatFirewallUnit, listFirewallReaderInputs } from '../../../../bootstrap/network/firewall.ts';
import { listLogrotateFiles } from '../../../../bootstrap/server/server-log.ts';
import { quoted } from '../../../../lib/host/processes/shell.ts';
import { unitFilePath } from '../../../../lib/host/processes/systemd.ts';
import { installUnitsCall } from '../../../../lib/host/system-files/installation.ts';
import { testFilesCall } from '../../../../lib/host/system-files/reader-test.ts';
import { withReader, type ReaderInput } from '../../../../lib/host/system-files/readers.ts';
import { formatUnit } from '../../../../lib/host/system-files/unit-text.ts';
import { jobServiceTexts } from '../../../../bootstrap/services/jobs.ts';
import { formatPruneService } from '../../../../bootstrap/backup/archive/files.ts';
import { formatWatcherService } from '../../../../bootstrap/services/watcher.ts';
import { formatHaproxyConfiguration } from '../../../../bootstrap/lb/haproxy.ts';
import { buildSiteStatusUnit } from '../../../../status/serve/site-recorder.ts';
import { buildServeUnit, buildStatusUnit } from '../../../../status/serve/systemd-unit.ts';
import { buildWitnessUnit, listPossibleHostFiles } from '../../../../sites/rules/host-files.ts';
import { aContext } from '../../../unit/bootstrap/pretend-hosts.ts';
import { formatCallLine, onEachDebian } from './debian.ts';

const cfha = '/usr/sbin/cfha';
const oddPath = String.raw`/srv/Team Drive, it's "5%" $a\b [ü]`;
const { spec, layout } = aContext();
const unit = (name: string, text: string): ReaderInput => withReader({ path: unitFilePath(name), text });
const test = (inputs: readonly ReaderInput[]): string => formatCallLine(testFilesCall, inputs);

const services = [
  ...Object.values(jobServiceTexts),
  buildServeUnit({ user: 'nobody', argv: [cfha, 'serve', '--socket', oddPath] }),
  buildStatusUnit(cfha),
  buildSiteStatusUnit(cfha),
  buildWitnessUnit(cfha, ['10.0.0.1', 'fd00::1']).text,
  formatFirewallUnit('nftables'),
  formatPruneService(oddPath),
  formatWatcherService({ failover: 'normal', resource: 'postgresql' }, ''),
];
const rotation = listLogrotateFiles(
  { ...spec, postgres: { ...spec.postgres, log: { ...spec.postgres.log, rotate: 'logrotate' } } },
  { ...layout, data: oddPath },
).map(({ path, content }) => withReader({ path, text: content }));
const balancer = (port: number): ReaderInput => ({
  reader: 'haproxy',
  path: '/etc/haproxy/haproxy.cfg',
  text: formatHaproxyConfiguration({
    name: 'dc1',
    nodes: spec.nodes,
    vip: '',
    port,
    healthPort: 8008,
    databases: [],
    appliances: ['fd00::5'],
  }),
});
const overlapping = { ...spec, postgres: { ...spec.postgres, clients: ['10.0.0.0/8', '10.1.0.0/16', 'fd00::/64'] } };
const firewalls = (['nftables', 'iptables'] as const).flatMap((one) => listFirewallReaderInputs(overlapping, one));

const good = [
  ...services.map((text, n) => unit(`cfha-${n}.service`, text)),
  unit('pacemaker.service.d/a.conf', formatUnit({ Service: { RuntimeDirectory: 'a' } })),
  // In this section every systemd knows the key as little as systemd 239 does.
  unit('newer.service', formatUnit({ Unit: { ProtectClock: 'yes' }, Service: { ExecStart: [cfha] } })),
  ...listPossibleHostFiles({ cfha, service: 'postgresql@15-main' }).map(withReader),
  ...rotation,
  ...firewalls,
  balancer(5432),
];

const service = '[Service]\nExecStart=/bin/true\n';
const bad: readonly (readonly [ReaderInput, cause: string])[] = [
  [unit('a.service', `${service}Restrat=always\n`), 'Restrat'],
  [unit('a.service', `${service}Restart=often\n`), 'often'],
  [unit('a.service', `${service}ReadWritePaths=/Team Drive\n`), 'Drive'],
  [unit('a.service', '[Service]\nType=simple\n'), 'ExecStart'],
  [unit('a.timer', '[Timer]\nOnCalendar=25:00\n'), '25:00'],
  [unit('pacemaker.service.d/a.conf', '[Service]\nNice=very\n'), 'very'],
  [withReader({ path: '/etc/logrotate.d/a', text: '/a {\n  dayly\n}\n' }), 'dayly'],
  [withReader({ path: '/etc/logrotate.d/a', text: '/a {\n  su postgres shippers\n}\n' }), 'shippers'],
  ...firewalls.map((one) => [{ ...one, text: one.text.replaceAll('2224', '99999') }, '(99999|out of range)'] as const),
  [balancer(65535), '65536'],
];

function install(timer: string): string {
  const files = [unit('a.service', `# ${timer}\n${service}`), unit('a.timer', `[Timer]\nOnCalendar=${timer}\n`)];
  return formatCallLine(installUnitsCall, { files, enable: ['a.timer'], restart: ['a.timer'] });
}

export const readerCases = [
  ...onEachDebian(
    'system files: the readers accept what cfha generates, beside a broken unit, and load no rule',
    'release',
    async (run) => {
      const output = await run(`echo nonsense >${unitFilePath('pacemaker.service')}
${test(good)}
nft list ruleset | grep -i cfha || true`);
      assert.equal(output, '');
    },
  ),
  ...onEachDebian(
    'system files: units are tested with a private TMPDIR, and without find and cmp',
    'full',
    async (run) => {
      const host =
        'TMPDIR=$(mktemp -d); export TMPDIR SYSTEMD_LOG_LEVEL=debug; cd "$TMPDIR"; rm /usr/bin/find /usr/bin/cmp';
      assert.equal(await run(`${host}; ${test(good.filter(({ reader }) => reader === 'systemd'))}`), '');
      await assert.rejects(run(`${host}; ${install('25:00')}`), /is refused[^]*25:00/);
    },
  ),
  ...onEachDebian('system files: a bad file is refused with its cause', 'full', async (run) => {
    for (const [input, cause] of bad)
      await assert.rejects(run(test([input])), new RegExp(`is refused[^]*${cause}`), cause);
    await assert.rejects(run(`rm /usr/bin/systemd-analyze; ${test([unit('a.service', service)])}`), /does not work/);
  }),
  ...onEachDebian(
    'system files: a refused timer replaces neither the old timer nor its service',
    'release',
    async (run) => {
      const output = await run(`umask 077; ${install('hourly')}
${install('25:00')} 2>/dev/null || echo refused
cd /etc/systemd/system; stat -c '%n %a' a.*; grep -l hourly a.*; cat /systemctl.log`);
      assert.equal(
        output,
        'refused\na.service 644\na.timer 644\na.service\na.timer\ndaemon-reload\n--quiet enable a.timer\nrestart a.timer\n',
      );
    },
  ),
  ...onEachDebian('system files: systemd and logrotate read a path with blanks and quotes', 'release', async (run) => {
    const text = formatUnit({
      Unit: { RequiresMountsFor: [oddPath] },
      Service: { ExecStart: ['/bin/true', String.raw`a\b`], ReadWritePaths: [oddPath] },
    });
    const output = await run(`printf %s ${quoted(text)} >/tmp/a.service
SYSTEMD_LOG_LEVEL=debug runuser -u nobody -- systemd-analyze verify /tmp/a.service 2>/dev/null | grep -E 'Command Line|/srv'
install -d -o postgres ${quoted(oddPath)}/log; cd ${quoted(oddPath)}/log; echo line >postgresql.log
printf %s ${quoted(rotation.map((file) => file.text).join(''))} >/rotation; logrotate --force /rotation; ls`);
    const wanted = [`RequiresMountsFor: ${oddPath}`, `ReadWritePaths: ${oddPath}`, 'postgresql.log.1'];
    for (const part of wanted) assert.ok(output.includes(part), `${part} is not in:\n${output}`);
    assert.match(output, /true (a\\b|"a\\\\b")$/m);
  }),
];
