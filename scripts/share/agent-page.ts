// Generates the manual page of the resource agent. The agent's OCF metadata come from the same declarations.
import { advertisedActions, type AdvertisedAction } from '../../meta/actions.ts';
import { exitCodes } from '../../meta/exit-codes.ts';
import { parameterTypes } from '../../meta/parameter-types.ts';
import { parameters, type ParameterDeclaration } from '../../meta/parameters.ts';
import { formatBold, formatEntry, formatProse, formatReferences, joinParagraphs, type ManualPage } from './roff.ts';

const description = [
  'Pacemaker calls `ocf:custom:cfpgsql` to run PostgreSQL as one instance, or as a promotable clone with streaming replication.',
  '`ocf:cfha:pgsql` is a second name of the same agent.',
  'The agent has the parameters, node attributes and files of `ocf:heartbeat:pgsql`. No parameter is required.',
];

export function buildAgentPage(): ManualPage {
  const commands = ['cfha', 'cfha-migrate', 'cfha-explain'].map((name) => ({ name, section: 8 as const }));
  return {
    name: 'cfpgsql',
    section: 7,
    summary: 'Resource agent for PostgreSQL with streaming replication',
    chapters: {
      DESCRIPTION: joinParagraphs(description.map(formatProse)),
      PARAMETERS: Object.entries<ParameterDeclaration>(parameters).map(formatParameter).join('\n'),
      ACTIONS: advertisedActions.map(formatAction).join('\n'),
      'EXIT STATUS': Object.values(exitCodes)
        .map(({ code, means }) => formatEntry(formatBold(String(code)), formatProse(means)))
        .join('\n'),
      'SEE ALSO': joinParagraphs([formatReferences(commands), formatProse('docs/reference/behaviour.md')]),
    },
  };
}

function formatParameter([name, { type, long, default: value }]: [string, ParameterDeclaration]): string {
  const term = `${formatBold(name)} (${parameterTypes[type].xml})`;
  return formatEntry(term, formatProse(long), value === '' ? '' : `Default: ${formatBold(value)}`);
}

function formatAction({ name, role, timeout, interval }: AdvertisedAction): string {
  const term = formatBold(name) + (role === undefined ? '' : ` (role ${role})`);
  return formatEntry(term, `Timeout: ${timeout} s`, interval === undefined ? '' : `Interval: ${interval} s`);
}
