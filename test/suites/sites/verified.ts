// cfha verify, on the traffic manager's host: every drill on the pair, and one that is interrupted.
import { parseFindings, type JsonReport } from '../../harness/region/verify.ts';
import { pairDrills } from '../../../verify/sites/drills.ts';
import { usesFenceDevice } from '../../../verify/sites/site-loss-drills.ts';
import { gtm, put, untilStandby, type Pair } from '../../harness/sites/pair.ts';
import { passSignal } from '../../harness/testbed/processes.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';
import { formatConfigCopy } from './bootstrap/built-pair.ts';
import type { Case } from './cases.ts';

type Report = Readonly<{
  verdict: { code: number; says: string };
  conditions: JsonReport['conditions'];
  drills: readonly {
    name: string;
    verdict: string;
    because: readonly string[];
    played?: { measure: { longestGap: number; lost?: number } };
  }[];
  changed: readonly string[] | null;
}>;

/** Gives a host a copy of global.yaml, and returns its path. */
export async function copyConfig(pair: Pair, node: string = gtm): Promise<string> {
  const path = '/root/global.yaml';
  put(pair, { node, path, text: await formatConfigCopy(pair) });
  return path;
}

async function verified(pair: Pair, more: string): Promise<Report> {
  const { code, stdout, stderr } = await pair.on(
    gtm,
    ['sh', '-c', `cd /root; cfha verify ${await copyConfig(pair)} --json ${more}`],
    { timeoutMs: 1_500_000 },
  );
  pair.say(stderr.trim());
  expect(stdout.startsWith('{'), `exit code ${code}, and no report: ${stdout}${stderr}`);
  const report = JSON.parse(stdout) as Report;
  for (const finding of parseFindings(stdout)) pair.say(`   ${finding.code}: ${finding.says}`);
  for (const change of report.changed ?? []) pair.say(`   changed: ${change}`);
  expect(code === 0 && report.verdict.code === 0, `exit code ${code}: ${report.verdict.says}`);
  return report;
}

const schemas = `runuser -u postgres -- psql -XAtq -d vmdb_production -c "select count(*) from pg_namespace where nspname = 'cfha_verify'"`;

const leftOver = `ls -d /var/lib/cfha/verify 2>/dev/null || true; nft list tables | grep cfha_verify || true
systemctl list-timers --no-legend 'cfha-verify-undo*.timer'`;

/** Nothing of the drills is left on the sites. */
export async function nothingLeft(pair: Pair): Promise<void> {
  expect((await pair.sh('db1', schemas)).trim() === '0', 'the schema of the drills is left');
  for (const node of ['db1', 'db2'] as const) {
    const left = await pair.sh(node, leftOver);
    expect(left.trim() === '', `${node}: left is ${left}`);
  }
}

export const verifications: readonly Case[] = [
  {
    name: 'cfha verify --static says that all is as it must be',
    level: 'full',
    gap: 10,
    lossless: true,
    manualSteps: '',
    play: async (pair) => {
      await untilStandby(pair, 'db2');
      const { conditions } = await verified(pair, '--static');
      pair.say(`   ${conditions.map(({ name, state }) => `${name} ${state}`).join(', ')}`);
    },
  },
  {
    name: 'cfha verify plays every drill, and all is as it was',
    level: 'full',
    lossless: false,
    manualSteps: 'done by verify',
    play: async (pair) => {
      await untilStandby(pair, 'db2');
      const { drills, changed } = await verified(pair, '--yes --html report.html --junit report.xml');
      // The file has no fence device.
      const played = pairDrills.filter((drill) => !usesFenceDevice(drill)).length;
      expect(drills.filter(({ verdict }) => verdict === 'held').length === played, 'not every drill held');
      expect(changed?.length === 0, `not as it was: ${changed?.join('; ') ?? 'not compared'}`);
      const html = await pair.sh(gtm, 'cat /root/report.html');
      expect((html.match(/<svg [^>]*class="timeline"/g) ?? []).length === played, 'the page does not draw every drill');
      expect((await pair.sh(gtm, 'grep -c "<testcase" /root/report.xml')).trim() !== '0', 'no test cases');
      await nothingLeft(pair);
    },
  },
  {
    name: 'cfha verify is interrupted while the line is cut: it is mended',
    level: 'full',
    gap: 10,
    lossless: true,
    manualSteps: '',
    play: async (pair) => {
      await untilStandby(pair, 'db2');
      const child = pair.testbed.start(gtm, ['cfha', 'verify', await copyConfig(pair), '--yes', '--only', 'line'], {
        stdio: ['ignore', 'ignore', 'pipe'],
      });
      const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
      let text = '';
      child.stderr?.setEncoding('utf8').on('data', (more: string) => (text += more));
      await waitUntil('the line is cut', () => Promise.resolve(text.includes('accepts writes for')), 60);
      passSignal(child, 'SIGINT');
      const code = await ended;
      expect(code === 130, `exit code ${String(code)}: ${text}`);
      await nothingLeft(pair);
    },
  },
];
