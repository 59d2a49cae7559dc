// The registry of all codes. `cfha explain CODE` and docs/messages.md present it.
import type { DocumentedMessage, MessageReference } from '../explain/documented-message.ts';
import { catalogues, owners, type Owner } from './codes/catalogues.ts';
import { sameFaults, type OwnedCode } from './codes/same-faults.ts';

const meanings = owners.flatMap((owner) => {
  const { program, page } = catalogues[owner];
  return catalogues[owner].meanings.map((meaning) => {
    const id: OwnedCode = `${owner} ${meaning.code}`;
    return { ...meaning, id, owner, program, page };
  });
});

type OwnedMeaning = (typeof meanings)[number];

function buildReference({ code, owner, program, page }: OwnedMeaning): MessageReference {
  const firstOnPage = meanings.find((other) => other.code === code && other.page === page);
  return { code, program, page, anchor: firstOnPage?.owner === owner ? code : `${code}-${owner}` };
}

function listSameFault({ id }: OwnedMeaning): readonly MessageReference[] {
  const related = new Set(sameFaults.filter((fault) => fault.includes(id)).flat());
  return meanings.filter((other) => other.id !== id && related.has(other.id)).map(buildReference);
}

export function listMessagesOf(owner: Owner): readonly DocumentedMessage[] {
  return meanings
    .filter((meaning) => meaning.owner === owner)
    .map((meaning) => ({
      ...buildReference(meaning),
      text: meaning.text,
      remedy: meaning.remedy,
      see_also: listSameFault(meaning),
    }));
}

export const documentedMessages: readonly DocumentedMessage[] = owners.flatMap(listMessagesOf);
