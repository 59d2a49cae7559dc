// Lists all messages that have a code: those of the agent, `cfha status`, `cfha bootstrap` and `cfha verify`.
import { reasons } from '../agent/reasons.ts';
import { remedies } from '../agent/remedies.ts';
import { messageTexts, type MessageText } from '../bootstrap/messages/messages.ts';
import { fillPlaceholders, type DocumentedMessage } from '../operate/messages/documented-message.ts';
import { siteProblems } from '../meta/site-problems.ts';
import { statusProblems, statusWarnings } from '../meta/status-problems.ts';
import { staticChecks } from '../verify/static/checks.ts';

type BootstrapTexts = Readonly<Record<string, (details: never) => MessageText>>;

const agentCodes = Object.keys(reasons) as (keyof typeof reasons)[];

const agentMessages: readonly DocumentedMessage[] = agentCodes.map((code) => ({
  ...{ code, program: 'the agent', page: 'docs/messages.md' },
  text: fillPlaceholders(reasons[code]),
  remedy: remedies[code],
}));

const bootstrapTexts: BootstrapTexts = messageTexts;

const bootstrapMessages: readonly DocumentedMessage[] = Object.entries(bootstrapTexts).map(([code, message]) => {
  const [text, remedy] = fillPlaceholders(message);
  return { code, program: 'cfha bootstrap', text, remedy, page: 'docs/messages.md' };
});

const verifyCheckMessages: readonly DocumentedMessage[] = staticChecks.map(({ code, says, remedy }) => ({
  ...{ code, program: 'cfha verify', page: 'docs/verify.md' },
  text: `this condition does not hold: ${says}`,
  remedy,
}));

const statusMessages: readonly DocumentedMessage[] = Object.entries({ ...statusProblems, ...statusWarnings }).map(
  ([code, [text, remedy]]) => ({
    ...{ code, program: 'cfha status', page: 'docs/messages.md' },
    ...{ text, remedy },
  }),
);

const siteMessages: readonly DocumentedMessage[] = Object.entries(siteProblems).map(([code, [text, remedy]]) => ({
  ...{ code, program: 'cfha sites status', page: 'docs/messages.md' },
  ...{ text, remedy },
}));

export const documentedMessages: readonly DocumentedMessage[] = [
  ...agentMessages,
  ...statusMessages,
  ...siteMessages,
  ...bootstrapMessages,
  ...verifyCheckMessages,
];
