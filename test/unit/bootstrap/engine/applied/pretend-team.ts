// A simulated region with its record, and real folders from which it is changed.
import { cpSync, mkdtempSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parseDocument, stringify } from 'yaml';
import { reviewFile, type Review } from '../../../../../bootstrap/engine/applied/review.ts';
import { reachGoals } from '../../../../../bootstrap/engine/goal-loop.ts';
import { buildRegionContext, type RegionContext } from '../../../../../bootstrap/context.ts';
import { listGoals } from '../../../../../bootstrap/plan.ts';
import { parseRegionFile } from '../../../../../region/file/region-file.ts';
import { openChange } from '../../../../../lib/changes/change.ts';
import { setCurrentChange } from '../../../../../lib/changes/current.ts';
import type { ChangeDetails, ChangeEntry } from '../../../../../lib/changes/entry.ts';
import { discardingLog } from '../../../../../lib/host/log.ts';
import type { Command, Result } from '../../../../../lib/host/processes/exec.ts';
import { answerCall } from '../../pretend-calls.ts';
import { aContext, aFile, PretendHosts } from '../../pretend-hosts.ts';

const replication = { ...aFile.postgres.replication, max_lag: 'none' };
const settledFile = { ...aFile, postgres: { ...aFile.postgres, replication } };

const workMem = {
  name: 'work_mem',
  type: 'integer',
  unit: 'kB',
  context: 'user',
  source: 'default',
  file: null,
  value: '4096',
  initial: '4096',
};

export class PretendTeam {
  entries: ChangeEntry[] = [];
  private readonly root: string;
  private context = aContext();
  private facts = new PretendHosts(this.context).facts;
  /** Each edit and each change takes a minute. */
  private seconds = 1_000_000_000;

  constructor(root: string) {
    this.root = root;
  }

  createFolder(): string {
    const folder = mkdtempSync(join(this.root, 'anna-'));
    this.write(folder, 'region.yaml', stringify(settledFile));
    for (const name of ['fencing', 'replication', 'owner']) this.write(folder, `${name}.password`, `first-${name}`);
    return folder;
  }

  /** A checkout has no stamp. */
  copy(from: string, { isCheckout = false, preserveTimestamps = false } = {}): string {
    const folder = mkdtempSync(join(this.root, 'ben-'));
    cpSync(from, folder, {
      recursive: true,
      preserveTimestamps,
      filter: (path) => !isCheckout || !path.endsWith('.cfha'),
    });
    return folder;
  }

  write(folder: string, name: string, text: string): void {
    writeFileSync(join(folder, name), text, { mode: 0o600 });
    this.seconds += 60;
    utimesSync(join(folder, name), this.seconds, this.seconds);
  }

  /** Undefined removes the key. */
  set(folder: string, key: string, value: unknown): void {
    const document = parseDocument(readFileSync(join(folder, 'region.yaml'), 'utf8'));
    if (value === undefined) document.deleteIn(key.split('.'));
    else document.setIn(key.split('.'), value);
    this.write(folder, 'region.yaml', String(document));
  }

  /** Changes the region, unless the review refuses. */
  async apply(folder: string, mayUndo = false): Promise<Review> {
    const name = join(folder, 'region.yaml');
    const text = readFileSync(name, 'utf8');
    const read = parseRegionFile(text, folder);
    if ('problems' in read) throw new Error(JSON.stringify(read.problems));
    const context = buildRegionContext({ ...this.context, ...read });
    const hosts = { run: (node: string, command: Command) => Promise.resolve(this.answer(node, command)) };
    const request = { file: { name, text, folder }, mayUndo };
    const review = await reviewFile({ request, context, hosts, log: discardingLog }, this.facts);
    if (review.refusals.length > 0) return review;
    this.openChange(basename(folder).replace(/-.*/, ''));
    await review.remember().finally(() => setCurrentChange(undefined));
    await this.build(context);
    return review;
  }

  private async build(context: RegionContext): Promise<void> {
    const nodes = new PretendHosts(context);
    for (const host of Object.values(nodes.hosts)) host.runnablePrograms = ['/bin/put', '/bin/get'];
    await reachGoals(listGoals(context), nodes.facts, nodes);
    [this.context, this.facts] = [context, nodes.facts];
  }

  private openChange(by: string): void {
    this.seconds += 60;
    const id = String(this.seconds).padStart(12, '0');
    const times = { sequence: this.seconds, beganMs: this.seconds * 1000, writtenMs: this.seconds * 1000 };
    const entry = { id, by, ...times, revision: 1, command: 'cfha apply', args: [], pid: 1, isExclusive: true };
    const describe = (details: ChangeDetails) =>
      Promise.resolve(void this.entries.push({ ...entry, ...details, outcome: 'done' }));
    setCurrentChange({
      ...openChange({ command: 'cfha apply', args: [], by: '', isExclusive: true }, () => undefined),
      id,
      begin: () => Promise.resolve(),
      step: () => undefined,
      describe,
    });
  }

  private answer(node: string, { argv }: Command): Result {
    const { settingsFile, secretFiles, monitoringFiles, certificateFiles } = this.context;
    const file = [settingsFile, ...secretFiles, ...monitoringFiles, ...(certificateFiles[node] ?? [])].find(
      ({ path }) => path === argv.at(-1),
    );
    if (argv.includes('server-settings')) return answerCall({ settings: JSON.stringify(workMem) });
    const other = this.entries.map((entry) => JSON.stringify(entry)).join('\n');
    return { code: 0, stdout: file?.content ?? other, stderr: '' };
  }
}
