// The probe script runs the slow tests on a host before bootstrap changes anything. The script is not related to
// Pacemaker's probes. The tests cover virtual IPs, PostgreSQL's port, disk space, fence devices and `postgres.source`.
import { tryPortCommand } from '../../lib/host/network/port-script.ts';
import type { Result } from '../../lib/host/processes/exec.ts';
import { ownerShellFunctions } from '../../lib/host/files/owner-script.ts';
import { formatAssignments } from '../../lib/host/processes/shell.ts';
import { parseScriptOutput, type ScriptOutput } from '../../lib/host/processes/script-output.ts';
import { listMovingAddresses } from '../../region/inventory/virtual-ips.ts';
import type { RegionContext } from '../context.ts';
import { formatFenceProbe, parseFenceAnswers, type FenceAnswer } from './fencing/device-probe.ts';
import { serviceUser } from '../files/data-directory.ts';
import { tarFunctions, tarInspectionFunction, tarInspectionVariables, tarVariables } from '../files/source/tar.ts';
import { formatUpgradeProbe } from '../files/source/upgrade/probe.ts';
import { parseStarters, findStartersScript, starterVariables, type PostgresStarter } from './postgres-starters.ts';
import { automaticUpdatesScript, parseAutomaticUpdates, type AutomaticUpdates } from './automatic-updates.ts';
import { formatConninfo } from '../../lib/postgres/client/conninfo.ts';

/** The results of the probe script on one host. This probe is part of the preflight, and is not a Pacemaker probe. */
export type HostProbe = AutomaticUpdates & {
  /** Virtual IPs that are in use already: a host answers ping or ARP at the address. */
  readonly vipsUsed: readonly string[];
  /** Virtual IPs that are in a network of this host. */
  readonly vipsOnLink: readonly string[];
  readonly portUsed: boolean;
  /** The file system that will contain the data directory. */
  readonly space: DiskSpace;
  /** Why `postgres.source` cannot be used; undefined if the source is usable or the key is not set. */
  readonly source: string | undefined;
  readonly fencing: readonly FenceAnswer[];
  /** The ports on the quorum device's host that the probed node cannot connect to. */
  readonly quorumClosed: readonly string[];
  readonly starters: readonly PostgresStarter[];
};

/**
 * A file system. `free`: its free bytes. `kind`: its type, such as `ext4`. `at`: the directory at which it was
 * measured.
 */
export type DiskSpace = {
  readonly free: number;
  readonly kind: string;
  readonly readOnly: boolean;
  readonly at: string;
};

// Prints `used` for a virtual IP at which a host answers ping or ARP, and `link` for one in a network of this host.
const virtualIpProgram = `# The kernel's ARP entry may be that of a former holder of the address, so it is removed first.
for vip in $vips; do
  ip neigh flush to "$vip" 2>/dev/null
  if command -v ping >/dev/null; then ping -n -q -c 2 -i 0.3 -W 1 "$vip" >/dev/null 2>&1 && echo "used $vip"
  else bash -c 'echo >"/dev/udp/$1/9"' try "$vip" 2>/dev/null; sleep 1; fi
  ip neigh show "$vip" 2>/dev/null | grep -q lladdr && echo "used $vip"
  ip -o route get "$vip" 2>/dev/null | grep -q ' via ' || { ip -o route get "$vip" >/dev/null 2>&1 && echo "link $vip"; }
done
`;

// Tests the virtual IPs, the quorum device's ports, PostgreSQL's port, the disk space and `postgres.source`.
const probeProgram = `
${virtualIpProgram}for port_ in $quorumports; do
  timeout 5 ${tryPortCommand} "$quorum" "$port_" 2>/dev/null || echo "closed $port_"
done
[ -n "$(ss -Hltn "sport = :$port" 2>/dev/null)" ] && echo 'port used'
at=$data
while [ ! -d "$at" ] && [ "$at" != / ]; do at=\${at%/*}; at=\${at:-/}; done
mount=$(findmnt -n -o OPTIONS -T "$at" 2>/dev/null)
case ",$mount," in *,ro,*) access=ro ;; *) access=rw ;; esac
echo "room $(df -B1 --output=avail,fstype "$at" 2>/dev/null | tail -n 1 | tr -s ' ' | sed 's/^ //') $access $at"
errors=$(mktemp)
if [ -n "$tar" ]; then
  inspect_tar "$tar" "$user" "$wanted" >/dev/null 2>"$errors" || echo "source $(tail -n 1 "$errors" | head -c 1000)"
fi
if [ -n "$clone" ]; then
  if ! found=$(printf '%s\\n' "$clonepass" | feed_user "$user" sh -c 'IFS= read -r PGPASSWORD; PGREQUIREAUTH="!password"; export PGPASSWORD PGREQUIREAUTH; exec "$@" </dev/null' clone "$bindir/psql" -XAtqw "$clone replication=1" -c 'SHOW server_version_num' 2>"$errors"); then echo "source $(tail -n 1 "$errors" | head -c 1000)"
  else
    # bash would evaluate any other text in an arithmetic expression, commands included
    case $found in '' | *[!0-9]*) found=0 ;; esac
    [ "$((found / 10000))" = "$wanted" ] || echo "source its version is PostgreSQL $((found / 10000))"
  fi
fi
if [ -n "$dump" ]; then
  if ! found=$(printf '%s\\n' "$clonepass" | feed_user "$user" sh -c 'IFS= read -r PGPASSWORD; PGREQUIREAUTH="!password"; export PGPASSWORD PGREQUIREAUTH; exec "$@" </dev/null' dump "$bindir/psql" -XAtqw "$dump dbname=postgres" -c "SELECT current_setting('server_version_num') || current_setting('is_superuser')" 2>"$errors"); then echo "source $(tail -n 1 "$errors" | head -c 1000)"
  else
    case $found in
    *[!0-9]*on) found=0 ;;
    *on) found=\${found%on} ;;
    *) echo 'source its user is not a superuser, and only a superuser can read the roles and all tables'; found=90200 ;;
    esac
    if [ "$found" -lt 90200 ] || [ "$((found / 10000))" -gt "$wanted" ]; then echo "source its version is PostgreSQL $((found / 10000))"; fi
  fi
fi
if [ -n "$dumpfile" ]; then
  open_tar "$dumpfile" "$user" "$bindir/pg_restore" --list >/dev/null 2>"$errors" || echo "source $(tail -n 1 "$errors" | head -c 1000)"
fi
`;

/** Returns the probe script. The script contains the passwords of the fence devices: pass it on standard input only. */
export function formatProbeScript({ spec, layout, passwords }: RegionContext): string {
  const { quorum } = spec;
  const variables = {
    vips: listMovingAddresses(spec).join(' '),
    quorum: quorum?.address ?? '',
    quorumports: quorum === undefined ? '' : '2224 5403',
    port: String(spec.postgres.port),
    data: layout.data,
    bindir: layout.bindir,
    wanted: String(layout.version),
    user: serviceUser,
    ...tarVariables,
    ...tarInspectionVariables,
    ...starterVariables,
    ...listSourceVariables(spec, passwords),
  };
  return (
    formatAssignments(variables) +
    ownerShellFunctions +
    tarFunctions +
    tarInspectionFunction +
    probeProgram +
    formatUpgradeProbe({ spec, layout }) +
    formatFenceProbe({ spec, layout, passwords }) +
    `rm -f "$errors"\n${findStartersScript}\n${automaticUpdatesScript}echo end\n`
  );
}

/** Returns the part of the probe script that tests these virtual IPs. */
export function formatVirtualIpScript(addresses: readonly string[]): string {
  return `${formatAssignments({ vips: addresses.join(' ') })}${virtualIpProgram}echo end\n`;
}

function listSourceVariables(
  { postgres: { source = {} } }: RegionContext['spec'],
  passwords: RegionContext['passwords'],
) {
  const { tar, clone, dump, dump_file: file } = source;
  return {
    tar: tar ?? '',
    clone: clone === undefined ? '' : formatConnectionString(clone),
    dump: dump === undefined ? '' : formatConnectionString(dump),
    dumpfile: file ?? '',
    clonepass: passwords.source,
  };
}

/** Returns the libpq connection string for `postgres.source.clone` or `postgres.source.dump`. */
export function formatConnectionString({
  address,
  port,
  user,
}: {
  address: string;
  port: number;
  user: string;
}): string {
  return formatConninfo({ host: address, port: String(port), user, connect_timeout: '10' });
}

/** Parses the output of the probe script. */
export function parseProbeOutput(result: Result): HostProbe {
  const answer = parseScriptOutput(result);
  return {
    vipsUsed: [...new Set(answer.all('used'))],
    vipsOnLink: answer.all('link'),
    portUsed: answer.one('port') === 'used',
    space: parseDiskSpace(answer),
    source: answer.one('source'),
    fencing: parseFenceAnswers(answer),
    quorumClosed: answer.all('closed'),
    starters: parseStarters(answer),
    ...parseAutomaticUpdates(answer),
  };
}

function parseDiskSpace(answer: ScriptOutput): DiskSpace {
  const [free = '', kind = '', access = '', ...at] = (answer.one('room') ?? '').split(' ');
  return { free: Number(free), kind, readOnly: access === 'ro', at: at.join(' ') };
}
