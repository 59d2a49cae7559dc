// The facts of a host that both bootstrap and verify read: its units, and the addresses of names.
import type { UnitFacts } from '../look/facts.ts';
import type { ScriptOutput } from '../../lib/host/processes/script-output.ts';

/** Returns the command that prints one line for each unit. `units`: words of the shell. */
export const formatUnitQuery = (units: string): string => `systemctl show -p Id,ActiveState,UnitFileState ${units} |
  sed -n 's/^Id=/unit /p; s/^ActiveState=/active /p; s/^UnitFileState=/enabled /p' | paste -d ' ' - - -`;

/**
 * Parses lines such as `unit pcsd.service active active enabled enabled`. Labels precede the values, because systemctl
 * chooses the order.
 */
export function parseUnits(answer: ScriptOutput): Readonly<Record<string, UnitFacts>> {
  return Object.fromEntries(
    answer.rows('unit').map(([unit = '', ...words]) => {
      const is = (label: string) => words[words.indexOf(label) + 1] === label;
      return [unit, { active: is('active'), enabled: is('enabled') }];
    }),
  );
}

/** Prints `name NAME ADDRESS…` for the host name in the shell variable `name`. */
export const resolveNameScript = `echo "name $name $(getent ahosts "$name" | cut -d ' ' -f 1 | sed 's/^::ffff://' | sort -u | tr '\\n' ' ')"`;
