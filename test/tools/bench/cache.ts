// scripts/bench cache: how long random reads need to reach 90 % of their former rate on a promoted standby.
import { execFileSync, spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { createInterface } from 'node:readline';
import { fetchPageList, warmStandby, writePageList } from '../../../lib/postgres/warming/warming.ts';
import { median, rounded, type Figure, type Report } from '../../harness/figures.ts';
import {
  copied,
  follow,
  loginAt,
  must,
  promote,
  sql,
  start,
  stop,
  type Instance,
} from '../../harness/postgres/instance.ts';
import { makeRig } from '../../harness/postgres/rig.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';

/** About 750 MB, which all fit into the buffers. */
const scale = 50;
/** What a cloud volume or a share of a SAN gives without extra cost. */
const slowDisk = { readsPerSecond: 3000, bytesPerSecond: 125_000_000 };

const rows = [
  { name: 'cold standby, this disk', isSlow: false, isWarm: false },
  { name: 'cold standby, 3000 reads a second', isSlow: true, isWarm: false },
  { name: 'warm standby, 3000 reads a second', isSlow: true, isWarm: true },
] as const;

export async function benchCache(say: (line: string) => void): Promise<Report> {
  const root = mkdtempSync('/var/tmp/cfb-');
  try {
    const rig = makeRig(root);
    const primary = await copied(rig, 'primary', { data: rig.base, root });
    await start(primary, 'shared_buffers = 1GB\nmax_wal_size = 2GB\nfull_page_writes = off');
    await must(rig, ['pgbench', '-iq', `-s${scale}`, '-h', primary.folder]);
    await sql(primary, "create extension pg_prewarm; select pg_prewarm(oid) from pg_class where relname ~ '^pgbench'");
    await writePageList(loginAt(primary));
    await sql(primary, 'checkpoint');
    const figures: Figure[] = [];
    for (const row of rows) {
      say(row.name);
      const ours = await measure(primary, row, say);
      const goal = row.isWarm && { goal: 'at most 10 s', met: ours <= 10 };
      figures.push({ name: `90 % of the former read rate, 750 MB: ${row.name}`, unit: 's', ours, n: 1, ...goal });
    }
    await stop(primary, 'immediate');
    return { bench: 'cache', figures };
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

async function measure(
  primary: Instance,
  { isSlow, isWarm }: (typeof rows)[number],
  say: (line: string) => void,
): Promise<number> {
  const standby = await copied(primary.rig, 'standby', { data: primary.data, root: primary.rig.root });
  follow(standby, primary);
  await start(standby);
  const group = isSlow ? throttle(standby) : undefined;
  try {
    evict(standby);
    if (isWarm) say(`  warmed in ${await warm(primary, standby)} s`);
    const former = median(await runLoad(primary, (rates) => rates.length === 7));
    expect(await promote(standby), 'the standby is not promoted');
    const rates = await runLoad(standby, (all) => all.some((rate) => rate >= 0.9 * former));
    say(
      `  former rate ${Math.round(former)} a second; then, in %: ${rates.map((rate) => Math.round((100 * rate) / former)).join(' ')}`,
    );
    return rates.length;
  } finally {
    await stop(standby, 'immediate');
    if (group !== undefined) await removeGroup(group);
    rmSync(standby.folder, { recursive: true });
  }
}

async function warm(primary: Instance, standby: Instance): Promise<number> {
  const beganMs = performance.now();
  const pages = await fetchPageList(loginAt(primary));
  expect(pages !== undefined, 'the primary has no list of pages');
  await warmStandby(loginAt(standby), pages, new AbortController().signal);
  return rounded((performance.now() - beganMs) / 1000, 1);
}

/** Returns the transactions of each second, until there are enough. */
async function runLoad({ rig, folder }: Instance, isEnough: (rates: readonly number[]) => boolean): Promise<number[]> {
  const options = ['-nS', '-Mprepared', '-c8', '-P1', '-T300', '-Upostgres', '-h', folder, 'postgres'];
  const load = spawn(`${rig.programs}/pgbench`, options, { stdio: ['ignore', 'ignore', 'pipe'] });
  const rates: number[] = [];
  try {
    for await (const line of createInterface(load.stderr)) {
      const [, rate] = /^progress: .* s, ([\d.]+) tps/.exec(line) ?? [];
      expect(rate !== undefined, line);
      rates.push(Number(rate));
      if (isEnough(rates)) return rates;
    }
    throw new Error(`the former rate was not reached: ${rates.join(' ')}`);
  } finally {
    load.kill();
  }
}

/** Removes the server's large files from the kernel's cache, and no other file. */
function evict({ data }: Instance): void {
  const onFiles = (...argv: readonly string[]) =>
    execFileSync('find', [`${data}/base`, '-size', '+1M', '-exec', ...argv, ';'], { encoding: 'utf8' });
  onFiles('sync', '{}');
  onFiles('dd', 'if={}', 'iflag=nocache', 'count=0', 'status=none');
  expect(/^[0\s]+$/.test(onFiles('fincore', '--noheadings', '--output=PAGES', '{}')), 'the files are still cached');
}

/** Limits the reads of the server's future sessions by a control group of their own, and returns that group. */
function throttle({ data, rig }: Instance): string {
  const device = `/sys/dev/block/${execFileSync('findmnt', ['-no', 'MAJ:MIN', '-T', data], { encoding: 'utf8' }).trim()}`;
  const disk = readFileSync(`${device}/${existsSync(`${device}/partition`) ? '../' : ''}dev`, 'utf8').trim();
  const isVersion1 = existsSync('/sys/fs/cgroup/blkio');
  const group = `/sys/fs/cgroup/${isVersion1 ? 'blkio/' : ''}${basename(rig.root)}`;
  const { readsPerSecond, bytesPerSecond } = slowDisk;
  const values = isVersion1
    ? { 'blkio.throttle.read_iops_device': `${readsPerSecond}`, 'blkio.throttle.read_bps_device': `${bytesPerSecond}` }
    : { 'io.max': `riops=${readsPerSecond} rbps=${bytesPerSecond}` };
  mkdirSync(group);
  for (const [file, value] of Object.entries(values)) writeFileSync(`${group}/${file}`, `${disk} ${value}`);
  writeFileSync(`${group}/cgroup.procs`, String(parseInt(readFileSync(`${data}/postmaster.pid`, 'utf8'))));
  return group;
}

async function removeGroup(group: string): Promise<void> {
  await waitUntil('the server has ended', () => readFileSync(`${group}/cgroup.procs`, 'utf8') === '', 30);
  rmdirSync(group);
}
