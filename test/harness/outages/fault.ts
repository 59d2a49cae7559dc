// A fault of the campaign, and the means by which faults are caused and repaired.
import type { Stage } from '../region/stage.ts';

/**
 * `region`: the fault belongs to no node; it is caused on the primary. In a pair, `site` is each host of the primary's
 * site, `standby` is a host of the other site, and `witnesses` is a majority of them.
 */
export type Place = 'primary' | 'standby' | 'all' | 'region' | 'site' | 'witness' | 'witnesses';

/** A shell script for the node, which may use the words of `formatPrelude`; or a function. */
export type Act = string | ((stage: Stage, node: string) => Promise<void>);

export type Fault = Readonly<{
  name: string;
  places: readonly Place[];
  cause: Act;
  /** May be repeated. Left out: the fault is an event, or only a command of `To do:` may end it. */
  repair?: Act;
  /** What the status must say before the fault is repaired. Left out: it is repaired only after the verdict. */
  named?: RegExp;
  /** A script that succeeds while the fault lasts, or a function. Left out: it lasts until its repair. */
  lasts?: string | ((stage: Stage, node: string) => boolean);
  /** `first`: any other fault can still be caused after it. `second`: it can be caused after any other. */
  inPairs?: 'first' | 'second';
  /** If this is the only fault, and hits the primary or its site, the application must work again before any repair. */
  survived?: 'without help' | 'by commands';
}>;

function formatPrelude({ paths, region }: Stage): string {
  return `cd /; data=${paths.data} bin=${paths.programs} home=${paths.home} node=$(hostname)
password=${region.passwords.cloudforms.secret}
sql() {
  PGOPTIONS='-c synchronous_commit=local -c default_transaction_read_only=off' \\
    runuser -u postgres -- "$bin/psql" -wXAtqc "$1" vmdb_production
}
postmaster() { head -1 "$data/postmaster.pid"; }
child() { pgrep -P "$(postmaster)" -f "^postgres: .*$1"; }
reload() { if pid=$(postmaster) && grep -qx postgres "/proc/$pid/comm"; then kill -HUP "$pid"; fi; }
`;
}

/** A script that waits for a frozen disk cannot be killed, so it is left behind. */
export function runScript(stage: Stage, node: string, script: string): ReturnType<Stage['on']> {
  return runWithin(stage, node, { argv: ['sh', '-euc', formatPrelude(stage) + script], seconds: 90 });
}

export const timedOut = 124;
export const unreachable = 255;

/** Runs a command on a node that may be off, or hang. Both are results, with the exit codes of `ssh` and `timeout`. */
export async function runWithin(
  stage: Stage,
  node: string,
  { argv, seconds }: Readonly<{ argv: readonly string[]; seconds: number }>,
): ReturnType<Stage['on']> {
  const { promise, resolve } = Promise.withResolvers<Awaited<ReturnType<Stage['on']>>>();
  const timer = setTimeout(
    () => resolve({ code: timedOut, stdout: '', stderr: `no end within ${seconds} s` }),
    seconds * 1000,
  );
  stage
    .on(node, argv, { timeoutMs: (seconds + 1) * 1000 })
    .then(resolve, (error: unknown) => resolve({ code: unreachable, stdout: '', stderr: String(error) }));
  return promise.finally(() => clearTimeout(timer));
}

/** Throws if the act fails. */
export async function perform(stage: Stage, node: string, act: Act): Promise<void> {
  if (typeof act !== 'string') return act(stage, node);
  const { code, stdout, stderr } = await runScript(stage, node, act);
  if (code !== 0) throw new Error(`${node}: ${act}: exit code ${code}\n${stderr}${stdout}`);
}

type Scripts = Readonly<{ cause: string; repair: string }>;

/** Causes a fault now, and again at each boot. */
export function atEachBoot(name: string, { cause, repair }: Scripts): Scripts {
  const script = `/etc/outage-${name}.sh`;
  const unit = `/etc/systemd/system/outage-${name}.service`;
  return {
    cause: `cat >${script} <<'END'\n${cause}\nEND
      printf '%s\\n' [Unit] Before=corosync.service [Service] Type=oneshot 'ExecStart=/bin/sh -eu ${script}' \\
        [Install] WantedBy=multi-user.target >${unit}
      systemctl enable --quiet --no-reload ${unit}; sh -eu ${script}`,
    repair: `[ -e ${unit} ] || exit 0; ${repair}
      systemctl disable --quiet --no-reload outage-${name}.service; rm ${unit} ${script}`,
  };
}

/** Drops the arriving packets that match. */
export function dropPackets(name: string, match: string): Scripts {
  return atEachBoot(name, {
    cause: `nft 'table inet ${name} { chain arriving { type filter hook input priority 0; iif eth0 ${match} drop; }; }'`,
    repair: `nft delete table inet ${name}`,
  });
}

export function removeFile(path: string): Scripts {
  const aside = `/srv/removed-$(basename ${path})`;
  return { cause: `mv ${path} ${aside}`, repair: `[ ! -e ${aside} ] || mv ${aside} ${path}` };
}

/** Edits a file of the data directory with sed, and reloads. */
export function editFile(file: string, { cause, repair }: Scripts): Scripts {
  const path = `"$data/${file}"`;
  return {
    cause: `before=$(cat ${path}); sed -i '${cause}' ${path}; [ "$before" != "$(cat ${path})" ]; reload`,
    repair: `sed -i '${repair}' ${path}; reload`,
  };
}

export function appendLine(file: string, line: string): Scripts {
  return editFile(file, { cause: `$a ${line}`, repair: `/^${line}$/d` });
}
