// Findings about `postgres.settings`: names and values that the installed PostgreSQL refuses, and missing libraries.
import { findClosestWord } from '../../../../lib/host/did-you-mean.ts';
import { formatSuggestion } from '../../../../lib/config-file/values.ts';
import { getOwn } from '../../../../lib/own-property.ts';
import type { RegionContext } from '../../../context.ts';
import type { SettingCheckResult } from '../../../server/setting-test.ts';
import type { Message } from '../../../../region/messages.ts';

export type SettingChecksByHost = Readonly<Record<string, SettingCheckResult>>;

/** Returns where a key is in the region file, such as `line 31, column 15`. */
export type LocateKey = (path: string) => string;

/** Returns one finding for each setting that PostgreSQL refuses, and one for each library that a node lacks. */
export function listSettingFindings(
  context: RegionContext,
  answers: SettingChecksByHost,
  locateKey: LocateKey,
): Message[] {
  const all = Object.values(answers);
  const refused = new Map(all.flatMap((answer) => answer.refused.map((one) => [one.name, one])));
  const known = all.flatMap((answer) => answer.known);
  return [
    ...[...refused.values()].map((one) => buildRefusedSettingFinding(context, one, { known, locateKey })),
    ...Object.entries(answers).flatMap(([host, { missingLibraries }]) =>
      missingLibraries.map((library): Message => ({ code: 'SOFTWARE_MISSING', host, part: 'library', names: library })),
    ),
  ];
}

function buildRefusedSettingFinding(
  { spec, layout }: RegionContext,
  { name, error }: SettingCheckResult['refused'][number],
  { known, locateKey }: { readonly known: readonly string[]; readonly locateKey: LocateKey },
): Message {
  const problem = error.startsWith('unrecognized configuration parameter')
    ? `has no setting ${name}${formatSuggestion(findClosestWord(name, known))}`
    : `refuses ${name} = ${getOwn(spec.postgres.settings, name) ?? ''}: ${error}`;
  const at = locateKey(`postgres.settings.${name}`);
  return { code: 'SETTING_REFUSED', at, setting: name, version: String(layout.version), problem };
}
