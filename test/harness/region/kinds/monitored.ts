// A region with the key `monitoring`, as its monitoring sees it from the administrator's host.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseJson } from '../../../../lib/json.ts';
import { combineStatus, nodeStatusSchema } from '../../../../status/present/remote/endpoint-status.ts';
import { parseStatusJson, type StatusObject } from '../../../../status/report/status-object.ts';
import type { Pair } from '../../endings/ending.ts';
import type { Level } from '../../suite/entry.ts';
import type { RegionCase } from '../../suite/on-testbed.ts';
import type { Options } from '../../suite/options.ts';
import { addressOf } from '../../testbed/layout.ts';
import { killProcessGroup } from '../../testbed/processes.ts';
import { expect, untilFits, waitUntil } from '../../waiting.ts';
import { expectBootstrap, withRegionFile, type Stage } from '../stage.ts';

export const eventCommand = '/usr/local/sbin/cfha-event';
export const installReceiver = `printf '#!/bin/sh\\ncat >>/root/events\\n' >${eventCommand}; touch /root/events; chmod 755 ${eventCommand}`;
const monitoringKey = `monitoring: { allow: [10.77.0.0/24], events: { command: ${eventCommand} } }\n`;

export type Monitored = Stage &
  Pair &
  Readonly<{
    /** Starts a program on the administrator's host, which ends with the test. */
    background: (argv: readonly string[]) => void;
    /** Writes a file on that host, and returns its path. */
    file: (name: string, text: string) => string;
  }>;

/** Returns the status from the endpoints; undefined if none answers. */
async function readStatus(stage: Stage): Promise<StatusObject | undefined> {
  const { code, stdout } = await stage.on('admin', [stage.cfha, 'status', '--json', '--host', ...stage.nodes]);
  const status = parseStatusJson(stdout);
  expect(code === (status?.code ?? 1), `cfha status --host: exit code ${code}\n${stdout}`);
  return status;
}

/** Combines the answers of the endpoints in this process, which costs less than a start of cfha. */
async function previewStatus(stage: Stage): Promise<StatusObject | undefined> {
  const { stdout } = await stage.on('admin', [
    'curl',
    '-s',
    '-m',
    '5',
    ...stage.nodes.map((node) => `http://${node}:8008/status`),
  ]);
  const answers = stdout.split('\n').flatMap((line) => nodeStatusSchema.safeParse(parseJson(line)).data ?? []);
  return answers.length === 0 ? undefined : combineStatus(answers, []);
}

/** Waits until `cfha status --host` prints a status that fits, and returns it. */
export async function untilStatus(
  stage: Stage,
  fits: (status: StatusObject) => boolean,
): Promise<StatusObject | undefined> {
  const wait = (read: typeof readStatus) =>
    untilFits(
      'the status',
      () => read(stage),
      (status) => status !== undefined && fits(status),
    );
  await wait(previewStatus);
  return wait(readStatus);
}

/** Confirms each loss that the status reports meanwhile, as an administrator would. */
export async function untilGreen(stage: Stage): Promise<StatusObject | undefined> {
  const hasNoFailures = ({ nodes }: StatusObject): boolean => nodes.every(({ failures }) => failures === 0);
  for (;;) {
    const status = await untilStatus(
      stage,
      (one) => hasNoFailures(one) && (one.code === 0 || (one.problems.length === 0 && Boolean(one.discarded?.length))),
    );
    const [loss] = status?.discarded ?? [];
    if (loss === undefined) return status;
    await stage.must(loss.node, ['cfha', 'confirm-loss', '--yes']);
    await untilStatus(stage, ({ discarded }) => !discarded?.some(({ folder }) => folder === loss.folder));
  }
}

export const getPath = (stage: Stage, node: string, path: string): Promise<string> =>
  stage.must('admin', ['curl', '-sS', '-m', '20', `http://${addressOf(node)}:8008${path}`]);

async function ensureMonitoring(plain: Stage): Promise<Stage> {
  const stage = withRegionFile(plain, 'monitored.yaml', plain.region.text + monitoringKey);
  if ((await stage.on(stage.nodes[0], ['test', '-e', '/etc/cfha/monitoring.json'])).code === 0) return stage;
  for (const node of stage.nodes) await stage.must(node, ['sh', '-c', installReceiver]);
  await expectBootstrap(stage, 0);
  return stage;
}

/** Returns a test that begins and ends with a healthy, monitored region. */
export function monitoredCase(
  name: string,
  play: (region: Monitored, options: Options) => Promise<void>,
  level: Level = 'full',
): RegionCase {
  return {
    name,
    level,
    from: 'bootstrapped',
    ends: 'as it began',
    play: async (plain, options) => {
      const stage = await ensureMonitoring(plain);
      const primary = (await untilGreen(stage))?.primary ?? '';
      const children: ReturnType<Stage['testbed']['start']>[] = [];
      const background: Monitored['background'] = (argv) =>
        void children.push(stage.testbed.start('admin', argv, { stdio: 'ignore', detached: true }));
      const file: Monitored['file'] = (fileName, text) => {
        writeFileSync(join(stage.region.folder, fileName), text, { mode: 0o600 });
        return join(stage.region.folder, fileName);
      };
      try {
        await play({ ...stage, primary, standby: stage.otherThan(primary), background, file }, options);
      } finally {
        await Promise.all(children.map(killProcessGroup));
      }
      await untilGreen(stage);
    },
  };
}

/**
 * Starts Prometheus with the project's rules, as docs/reference/metrics.md configures it. Returns a function that
 * evaluates a query.
 */
export async function startPrometheus(
  region: Pick<Monitored, 'nodes' | 'file' | 'background' | 'must'>,
): Promise<(query: string) => Promise<readonly Readonly<Record<string, string>>[]>> {
  const targets = region.nodes.map((node) => `${addressOf(node)}:8008`);
  const configuration = {
    global: { evaluation_interval: '5s' },
    rule_files: [join(import.meta.dirname, '../../../../docs/monitoring/cfha.rules.yaml')],
    scrape_configs: [
      {
        job_name: 'cfha',
        scrape_interval: '5s',
        scrape_timeout: '2s',
        static_configs: [{ targets, labels: { region: 'dc1' } }],
      },
    ],
  };
  const file = region.file('prometheus.yaml', JSON.stringify(configuration));
  region.background(['prometheus', `--config.file=${file}`, `--storage.tsdb.path=${file}-${Date.now()}`]);
  const evaluate = async (query: string) => {
    const text = await region.must('admin', [
      'curl',
      '-fsS',
      '--data-urlencode',
      `query=${query}`,
      'http://localhost:9090/api/v1/query',
    ]);
    return (JSON.parse(text) as { data: { result: { metric: Record<string, string> }[] } }).data.result.map(
      ({ metric }) => metric,
    );
  };
  await waitUntil(
    'Prometheus scrapes all nodes',
    async () => (await evaluate('up == 1').catch(() => [])).length === targets.length,
    120,
  );
  return evaluate;
}
