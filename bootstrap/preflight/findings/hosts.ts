// Findings about one host: connection, root privileges, name, programs, versions, locales and security modules.
import { getOwn } from '../../../lib/own-property.ts';
import { describeStorableValue, isEarlierVersion } from '../../../lib/pacemaker/dialect.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { listAgentParameters, type RegionSpec } from '../../../region/file/schema.ts';
import type { Message } from '../../../region/messages.ts';
import {
  isMissingProgram,
  findMissingSoftware,
  listMissingPackages,
  type MissingSoftware,
} from '../../hosts/packages/packages.ts';
import type { Survey } from '../../hosts/survey.ts';
import { listFenceDevices } from '../../../region/inventory/fence-devices.ts';

export type SurveyResult = Survey | { readonly unreachable: string } | { readonly notRoot: string };

/** What `uname -m` prints for each processor architecture of Node.js. */
const unameMachineByArch: Readonly<Record<string, string>> = { x64: 'x86_64', arm64: 'aarch64' };

/**
 * Returns the findings about one host. `arch`: the processor architecture for which this cfha is built, such as `x64`.
 */
export function listHostFindings(
  host: string,
  survey: SurveyResult,
  { spec, arch }: { spec: RegionSpec; arch: string },
): Message[] {
  if ('unreachable' in survey) return [{ code: 'UNREACHABLE', host, because: survey.unreachable }];
  if ('notRoot' in survey) return [{ code: 'NOT_ROOT', host, because: survey.notRoot }];
  const missing = findMissingSoftware(spec, survey).filter(isMissingProgram);
  return [
    ...(survey.root ? [] : [{ code: 'NOT_ROOT', host, because: 'id -u is not 0' } as const]),
    ...listHostNameFindings(host, survey.name, spec),
    ...(survey.machine === getOwn(unameMachineByArch, arch)
      ? []
      : [{ code: 'MACHINE_DIFFERS', host, machine: survey.machine } as const]),
    ...(survey.tooOldCfha === undefined ? [] : [{ code: 'CFHA_TOO_OLD', host, found: survey.tooOldCfha } as const]),
    ...(missing.length === 0 ? [] : [buildMissingProgramsFinding(host, missing)]),
    ...listSystemFindings(host, survey),
    ...(spec.pair === undefined ? listNonAsciiFindings(host, survey, spec) : []),
    ...listPostgresPrerequisiteFindings(host, survey, spec),
    ...listHardeningFindings(host, survey, spec),
    ...listFirewallFindings(host, survey, spec),
  ];
}

/** Whether two names can refer to the same host: the names are equal, or one is the other without its domain. */
function isSameHost(a: string, b: string): boolean {
  const [short = '', other = ''] = [a, b].map((name) => name.split('.')[0]);
  return isSameNode(a, b) || ((a === short || b === other) && isSameNode(short, other));
}

/**
 * Compares the host's name with the region file. If the host has the name of another node, the finding is an error,
 * because the addresses are mixed up. Any other mismatch is only a warning, because Pacemaker uses the name in the
 * region file.
 */
function listHostNameFindings(host: string, found: string, { nodes }: RegionSpec): Message[] {
  if (isSameHost(found, host)) return [];
  const code = nodes.some(({ name }) => isSameHost(found, name)) ? 'WRONG_NAME' : 'NAME_DIFFERS';
  return [{ code, host, found }];
}

function buildMissingProgramsFinding(host: string, missing: readonly MissingSoftware[]): Message {
  const names = missing.map(({ what }) => what).join(', ');
  return {
    code: 'SOFTWARE_MISSING',
    host,
    part: 'programs',
    names,
    packages: listMissingPackages(missing).join(', ') || 'the packages that contain them',
  };
}

/**
 * The oldest releases that cfha supports: the first with `pcs cluster config update`, with `priority-fencing-delay`,
 * and with a default token timeout of 3 s.
 */
const minimumVersions: Readonly<Record<string, readonly number[]>> = {
  pcs: [0, 10, 8],
  pacemaker: [2, 0, 4],
  corosync: [3, 1],
};

function listSystemFindings(
  host: string,
  { family, system, versions, clockSynchronised: isClockSynchronised, masked, watchdog }: Survey,
): Message[] {
  const old = Object.entries(minimumVersions).flatMap(([program, wanted]): Message[] => {
    const found = getOwn(versions, program);
    if (found === undefined || !isEarlierVersion(found, wanted)) return [];
    return [{ code: 'SYSTEM_TOO_OLD', host, program, found, wanted: wanted.join('.') }];
  });
  return [
    ...(family === 'other' ? [{ code: 'SYSTEM_UNKNOWN', host, system } as const] : []),
    ...old,
    ...masked.map((unit) => ({ code: 'UNIT_MASKED', host, unit }) as const),
    ...(isClockSynchronised === false ? [{ code: 'CLOCK_NOT_KEPT', host } as const] : []),
    ...(watchdog ? [] : [{ code: 'WATCHDOG_NONE', host } as const]),
  ];
}

/**
 * Whether a release may damage a text with letters outside ASCII. pcs 0.10 may run on Python 3.6, which cannot decode
 * them in the locale C.
 */
const damagesText: Readonly<Record<'pacemaker' | 'pcs', (version: string, text: string) => boolean>> = {
  pacemaker: (version, text) => describeStorableValue(text, version) !== undefined,
  pcs: (version) => isEarlierVersion(version, [0, 11]),
};

/** Returns the paths, commands and machine names of the region file that are stored in the CIB. */
function listCibTexts(spec: RegionSpec): string[] {
  const { data = '', archive } = spec.postgres;
  const machines = listFenceDevices(spec).flatMap((device) => Object.values(device.machines ?? {}));
  return [data, archive?.restore_command ?? '', ...Object.values(listAgentParameters(spec)), ...machines];
}

function listNonAsciiFindings(host: string, { versions }: Survey, spec: RegionSpec): Message[] {
  const texts = listCibTexts(spec).filter((text) => /\P{ASCII}/u.test(text));
  return Object.entries(damagesText).flatMap(([program, damages]): Message[] => {
    const found = getOwn(versions, program);
    if (found === undefined) return [];
    return texts
      .filter((text) => damages(found, text))
      .map((text) => ({ code: 'TEXT_NOT_ASCII', host, text, program, found }));
  });
}

function listPostgresPrerequisiteFindings(host: string, survey: Survey, { postgres }: RegionSpec): Message[] {
  const installed = Object.keys(survey.servers).length > 0;
  const wanted = [postgres.locale, ...postgres.databases.flatMap(({ locale }) => locale ?? [])];
  const isMissing = (name: string) =>
    survey.locales.length > 0 && !survey.locales.some((one) => isSameLocale(one, name));
  const missing = [...new Set(wanted)].filter(isMissing);
  return [
    ...(installed && survey.postgresIds === undefined ? [{ code: 'NO_SUCH_USER', host } as const] : []),
    ...missing.map((locale) => ({ code: 'SOFTWARE_MISSING', host, part: 'locale', names: locale }) as const),
  ];
}

function listHardeningFindings(host: string, survey: Survey, { postgres }: RegionSpec): Message[] {
  const { apparmor, selinux, fapolicydDenies, fips } = survey;
  return [
    ...apparmor.map((profile) => ({ code: 'APPARMOR_ENFORCES', host, profile }) as const),
    ...(selinux === 'enforcing' ? [{ code: 'SELINUX_ENFORCES', host, port: String(postgres.port) } as const] : []),
    ...(fapolicydDenies ? [{ code: 'FAPOLICYD_DENIES', host } as const] : []),
    ...(fips ? [{ code: 'FIPS_MODE', host } as const] : []),
  ];
}

/** A firewalld that is not installed is a missing program. */
export function listFirewallFindings(
  host: string,
  { firewalld, programs }: Survey,
  { firewall }: RegionSpec,
): Message[] {
  if (firewall === undefined) return [];
  const differs = (state: string): Message[] => [{ code: 'FIREWALL_DIFFERS', host, program: firewall.program, state }];
  if (firewall.program !== 'firewalld') return firewalld === undefined ? [] : differs('runs');
  if (firewalld === undefined) return programs.includes('firewall-cmd') ? differs('does not run') : [];
  return isEarlierVersion(firewalld, [0, 9])
    ? [{ code: 'SYSTEM_TOO_OLD', host, program: 'firewalld', found: firewalld, wanted: '0.9' }]
    : [];
}

/** Whether two names refer to the same locale. `locale -a` prints C.utf8 for C.UTF-8. */
export function isSameLocale(a: string, b: string): boolean {
  const plain = (name: string) => name.toLowerCase().replace(/[^a-z0-9.@]/g, '');
  return plain(a) === plain(b);
}
