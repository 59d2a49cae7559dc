// A difference between Pacemaker's configuration and the region file, and the comparison of names and values.
import { hideSecretsInSetting } from '../../../lib/host/log.ts';
import type { Argv } from '../../../lib/host/processes/exec.ts';
import { isSecretName } from '../../../lib/host/secrets/names.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { isSameValue, parseScore } from '../../../lib/pacemaker/cib/values.ts';
import type { CibEditor } from '../../../lib/pacemaker/pcs.ts';
import type { Values } from '../../../lib/pacemaker/cib/element.ts';

export type CibDifference = {
  readonly descriptions: readonly string[];
  /**
   * What Pacemaker restarts when this difference is corrected; undefined if Pacemaker restarts nothing that clients or
   * standbys notice.
   */
  readonly restarts?: string;
  readonly commands: (pcs: CibEditor) => readonly Argv[];
};

/**
 * Returns a single difference that covers all name-value pairs that are missing or differ. `what`: the start of each
 * description, such as `property`. For the parameters of a resource, `what` ends with a colon. Such parameters are
 * compared as plain text, and a missing parameter equals an empty parameter.
 */
export function findNvpairDifferences(
  what: string,
  [wanted, found]: readonly [Values, Values],
  buildCommand: (pcs: CibEditor, pairs: Values) => Argv,
): CibDifference[] {
  const same = what.endsWith(':') ? (value: string, other = '') => other === value : isSameOption;
  const missing = Object.entries(wanted).filter(([name, value]) => !same(value, getOwn(found, name)));
  if (missing.length === 0) return [];
  return [
    {
      descriptions: missing.map(
        ([name, value]) => `${what} ${describeNvpairDifference(name, value, getOwn(found, name))}`,
      ),
      commands: (pcs) => [buildCommand(pcs, Object.fromEntries(missing))],
    },
  ];
}

/** Describes how a value differs from the region file's, without a secret of either value. */
function describeNvpairDifference(name: string, wanted: string, found = 'not set'): string {
  const present = `${name} is ${hideSecretsInSetting(name, found)}`;
  if (wanted === '') return `${present}, and the region file does not set it`;
  return isSecretName(name)
    ? `${name} differs from the region file`
    : `${present}, not ${hideSecretsInSetting(name, wanted)}`;
}

export function hasWantedValues(wanted: Values, found: Values): boolean {
  return Object.entries(wanted).every(([name, value]) => isSameValue(value, getOwn(found, name)));
}

/** The region file writes INFINITY as a million. */
function isSameOption(wanted: string, found: string | undefined): boolean {
  return isSameValue(wanted, found) || (parseScore(wanted) === Infinity && parseScore(found) === Infinity);
}
