// The defaults that have changed since release 1.3.0: three settings, the routes, and Pacemaker's unit.
import type { RegionSpec } from '../../region/file/schema.ts';
import { formatArchiveTimeout, formatCrashSettings, syncfsSettings } from '../server/server-settings.ts';
import { renewFiles, type EarlierRelease } from './release.ts';

const formerTimeout = `# The archive lacks at most an hour, also while a long backup delays the hourly marker.
archive_timeout = '1h'
`;

/** Returns cfha.conf as the releases up to 1.3.0 wrote it. A line that `postgres.settings` replaces is missing in both. */
export function toFormerSettings(content: string, spec: RegionSpec): string {
  const dropChosen = (text: string): string =>
    text.replace(/^(\w+) = .*\n/m, (line, name: string) => (Object.hasOwn(spec.postgres.settings, name) ? '' : line));
  return content
    .replace(dropChosen(formatCrashSettings(spec)), '')
    .replace(dropChosen(syncfsSettings), '')
    .replace(dropChosen(formatArchiveTimeout(spec)), spec.backup === undefined ? '' : dropChosen(formerTimeout));
}

export const toFormerRoutes = (content: string): string =>
  content
    .replaceAll(' proto static\n', '\n')
    .replace(
      /^ExecStartPre=(\/etc\/cfha\/routes)\n(?:\w+=.*\n)*/m,
      'Type=oneshot\nRemainAfterExit=yes\nExecStart=$1\n',
    );

export const release130: EarlierRelease = {
  // Only the exact text of that release counts as an offer, which no change by hand produces.
  hasBuilt: () => true,
  unknownGoals: ['cluster/pacemaker-unit'],
  changedDefaults: [
    (host, { spec, serverFiles }) => renewFiles(host, serverFiles, ({ content }) => toFormerSettings(content, spec)),
    (host, { routeFiles }) =>
      renewFiles(
        host,
        Object.values(routeFiles).flatMap((files) => files ?? []),
        ({ content }) => toFormerRoutes(content),
      ),
  ],
};
