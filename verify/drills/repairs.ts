// The repairs that several drills share, and the script that runs repairs. Pure.
import { findEnclosingNetwork } from '../../lib/host/network/address.ts';
import { quoted } from '../../lib/host/processes/shell.ts';
import type { Repair } from './drill.ts';

/** Returns a script that tries every repair. If one fails, the script prints what is left, and exits with 1. */
export function buildRepairScript(repairs: readonly Repair[]): string {
  const parts = repairs.map(
    ({ script, proof, problem }) => `if ! said=$(
exec 2>&1 </dev/null
${[script, proof ?? []].flat().join('\n')}
); then printf '%s\\n' ${quoted(problem)}"\${said:+: $said}" >&2; failed=1; fi`,
  );
  return ['failed=0', ...parts, 'exit "$failed"'].join('\n');
}

/**
 * Returns a command that succeeds if `listing` succeeds, and prints no line that matches the extended regular
 * expression.
 */
export function buildAbsenceProof(listing: string, pattern: string): string {
  return `listed=$( ${listing} ) && { printf '%s\\n' "$listed" | grep -E ${quoted(pattern)} >/dev/null; [ $? = 1 ]; }`;
}

/** `table`: the family and the name. On a host without nft, no drill can have created the table. */
export const buildTableRemoval = (table: string): Repair => ({
  script: `nft delete table ${table}`,
  proof: `! command -v nft >/dev/null || { ${buildAbsenceProof('nft list tables', `^table ${table}$`)}; }`,
  problem: `the nftables table ${table} may still drop packets`,
});

export function buildRouteRemoval(address: string): Repair {
  const network = findEnclosingNetwork(address);
  return {
    script: `ip route delete unreachable ${network}`,
    proof: buildAbsenceProof(`ip ${address.includes(':') ? '-6' : '-4'} route show exact ${network}`, '^unreachable '),
    problem: `the route to ${address} may still be blocked`,
  };
}

/** Continues the PostgreSQL processes of a user. ps exits with 1 if the user has no process, so pid 1 is listed too. */
export const buildServerThaw = (user: string): Repair => ({
  script: `pkill -CONT -u ${quoted(user)} postgres`,
  proof: buildAbsenceProof(`ps -p 1 -u ${quoted(user)} -o state= -o comm=`, '^T .*postgres'),
  problem: 'PostgreSQL may still be frozen',
});
