// Carries the settings of a `clone`, a `tar` or an `in_place` source into the region, and names those that the region
// does not get.
import type { Argv } from '../../../../lib/host/processes/exec.ts';
import { layoutScript } from '../../../../lib/postgres/data/layout-script.ts';
import { parseConfigText } from '../../../../lib/postgres/settings/config-text.ts';
import type { RegionContext } from '../../../context.ts';
import { reservedSettings } from '../../../../region/file/schema/settings.ts';
import { formatServerSettings } from '../../server-settings.ts';
import { pythonFunction } from '../tar.ts';
import { carrySettingsProgram } from './settings-program.ts';
import { walSizeDefaults } from '../../../../lib/postgres/second-server/settings.ts';

/** The places of the source's files, which mean nothing in the region. */
const paths = [
  'data_directory',
  'config_file',
  'hba_file',
  'ident_file',
  'hosts_file',
  'external_pid_file',
  'stats_temp_directory',
];

/**
 * A server that is taken over in place continues to archive as before. A copy would write its own WAL into the source's
 * archive.
 */
const keptInPlace = /^(archive_(mode|command|library)|restore_command|unix_socket_directories)$/;

/** The limits of which the region keeps a value above cfha's default, because the data may need it. */
export const keptLimits: readonly string[] = ['wal_level', 'max_wal_senders', 'max_replication_slots'];

type Region = Pick<RegionContext, 'spec' | 'layout'>;

/**
 * `reserved`: the settings that the source loses. `chosen`: those of the region file. `defaults`: those of cfha.conf
 * without the latter.
 */
type CarryRules = Readonly<{
  isCopy: boolean;
  reserved: readonly string[];
  chosen: readonly string[];
  defaults: Readonly<Record<string, string>>;
}>;

/** Returns the rules that the program applies, and from which the plan predicts its result. */
export function deriveCarryRules({ spec, layout }: Region): CarryRules {
  const { source = {}, settings } = spec.postgres;
  const isCopy = source.in_place !== true;
  const own = parseConfigText(formatServerSettings({ ...spec, postgres: { ...spec.postgres, settings: {} } }, layout));
  const isOwn = (name: string): boolean => own.some((line) => line.name === name);
  const reserved = Object.keys(reservedSettings).filter((name) => isCopy || isOwn(name) || !keptInPlace.test(name));
  // A socket that is closed to other users, as on a ManageIQ appliance, would keep `cfha serve` out. pg_hba.conf guards
  // the socket.
  const socketLimits = source.backup === undefined ? ['unix_socket_group', 'unix_socket_permissions'] : [];
  return {
    isCopy,
    reserved: [...reserved, ...paths, ...socketLimits, ...['ssl', 'ssl_cert_file', 'ssl_key_file'].filter(isOwn)],
    chosen: Object.keys(settings),
    defaults: Object.fromEntries(own.map(({ name, value }) => [name, value])),
  };
}

/**
 * Returns the command of the service user that rewrites the configuration in `data`. The output is for `listMoveNotes`.
 */
export function carrySettingsArgv({ spec, layout }: Region, data: string): Argv {
  const { tar, clone } = spec.postgres.source ?? {};
  const rules = {
    ...deriveCarryRules({ spec, layout }),
    isTar: tar !== undefined,
    paths,
    limits: keptLimits,
    walSizes: walSizeDefaults,
    version: layout.version,
    role: clone?.user,
  };
  const program = `${pythonFunction}exec "$(python)" -c "$@"`;
  return [
    'sh',
    '-euc',
    program,
    'carry-settings',
    carrySettingsProgram,
    data,
    layout.bindir,
    layoutScript,
    JSON.stringify(rules),
  ];
}
