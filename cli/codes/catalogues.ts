// The catalogues of codes, by owner. A code is unique within its catalogue, but may have another meaning in another
// one.
import { reasons } from '../../agent/reasons.ts';
import { remedies } from '../../agent/remedies.ts';
import { messageTexts, type MessageText } from '../../region/messages.ts';
import { feedFindings } from '../../feed/rules/finding-codes.ts';
import { healthReasons } from '../../serve/reasons.ts';
import { getOwn } from '../../lib/own-property.ts';
import { maintenanceAdvice } from '../../maintenance/rules/advice-codes.ts';
import { siteProblems } from '../../meta/status/site-problems.ts';
import { statusCodes } from '../../meta/status/codes.ts';
import type { CodeText } from '../../meta/status/declaration.ts';
import { fillPlaceholders, type DocumentedMessage } from '../../explain/documented-message.ts';
import { pairChecks } from '../../verify/sites/checks.ts';
import { staticChecks } from '../../verify/static/checks.ts';
import { pairCheckFaults, regionCheckFaults, type FaultsByCode } from './check-faults.ts';

type Meaning = Pick<DocumentedMessage, 'code' | 'text' | 'remedy'>;
type Catalogue = Pick<DocumentedMessage, 'program' | 'page'> & { readonly meanings: readonly Meaning[] };

function listProblems(problems: Readonly<Record<string, CodeText>>): readonly Meaning[] {
  return Object.entries(problems).map(([code, { text, remedy }]) => ({ code, text, remedy }));
}

function listChecks(
  checks: readonly Readonly<{ code: string; says: string; remedy: string }>[],
  faults: FaultsByCode,
): readonly Meaning[] {
  return checks.map(({ code, says, remedy }) => ({ code, text: getOwn(faults, code) ?? `expected: ${says}`, remedy }));
}

function listAgentMessages(): readonly Meaning[] {
  const codes = Object.keys(reasons) as (keyof typeof reasons)[];
  return codes.map((code) => ({ code, text: fillPlaceholders(reasons[code]), remedy: remedies[code] }));
}

function listBootstrapMessages(): readonly Meaning[] {
  return Object.entries<(details: never) => MessageText>(messageTexts).map(([code, message]) => {
    const [text, remedy] = fillPlaceholders(message);
    return { code, text, remedy };
  });
}

export const messagesPage = 'docs/messages.md';

/** Add a catalogue at the end: on each page, the first owner of a code has the anchor `#CODE`, to which alerts link. */
export const catalogues = {
  agent: { program: 'the agent', page: messagesPage, meanings: listAgentMessages() },
  status: {
    program: 'cfha status',
    page: messagesPage,
    meanings: listProblems(statusCodes),
  },
  'sites-status': { program: 'cfha sites status', page: messagesPage, meanings: listProblems(siteProblems) },
  bootstrap: { program: 'cfha bootstrap', page: messagesPage, meanings: listBootstrapMessages() },
  verify: {
    program: 'cfha verify',
    page: 'docs/reference/checks.md',
    meanings: listChecks(staticChecks, regionCheckFaults),
  },
  'sites-verify': {
    program: 'cfha sites verify',
    page: messagesPage,
    meanings: listChecks(pairChecks, pairCheckFaults),
  },
  health: { program: 'the health endpoint', page: messagesPage, meanings: listProblems(healthReasons) },
  feed: { program: 'cfha feed init', page: messagesPage, meanings: listProblems(feedFindings) },
  maintenance: { program: 'cfha maintain-tables', page: messagesPage, meanings: listProblems(maintenanceAdvice) },
} as const satisfies Record<string, Catalogue>;

export type Owner = keyof typeof catalogues;

export const owners = Object.keys(catalogues) as readonly Owner[];
