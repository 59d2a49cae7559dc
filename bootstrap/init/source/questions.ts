// The questions of `cfha init` about a database that exists already.
import { isAddress } from '../../../lib/host/network/address.ts';
import { supportedVersions } from '../../../lib/postgres/versions.ts';
import { anyRoleName } from '../../../region/file/schema/names.ts';
import { isNone, type Choice } from '../answers/choices.ts';
import type { SourceServer } from '../../source/look/survey.ts';

export const sourceQuestions = {
  server: {
    flag: 'source',
    explains: 'If a database exists already, cfha reads its applications now, and bootstrap moves it into the region.',
    asks: 'Existing server, as superuser@address:port, or none',
    example: 'postgres@10.77.0.50:5432',
    usual: 'none',
  },
  passwordFile: {
    flag: 'source-password-file',
    explains: '',
    asks: 'File with that user’s password, relative to the region file',
    example: 'old.password',
    usual: 'source.password',
  },
  sslmode: {
    flag: 'source-sslmode',
    explains: '',
    asks: 'TLS to that server: require, or disable if it has none',
    example: 'disable',
  },
  version: {
    flag: 'postgres-version',
    explains: 'With the old server’s version, the applications keep working during the move. A later one needs a dump.',
    asks: 'Major version of PostgreSQL in the region',
    example: '17',
  },
} as const satisfies Record<string, Choice>;

export type SourceFlags = Readonly<Partial<Record<keyof typeof sourceQuestions, string | undefined>>>;

/** Parses `[USER@]ADDRESS[:PORT]`. An IPv6 address with a port needs brackets. */
export function parseServer(text: string): SourceServer | undefined {
  const [, user = 'postgres', place = ''] = /^(?:(.*)@)?(.*)$/.exec(text.trim()) ?? [];
  const { address, port } = parsePlace(place);
  const isValid = isAddress(address) && port >= 1 && port <= 65_535 && anyRoleName.safeParse(user).success;
  return isValid ? { address, port, user } : undefined;
}

function parsePlace(place: string): Omit<SourceServer, 'user'> {
  const [, address = place, port = '5432'] = /^\[(.*)\](?::(\d+))?$/.exec(place) ?? /^([^:]*):(\d+)$/.exec(place) ?? [];
  return { address, port: Number(port) };
}

export function findServerProblems(answer: string): readonly string[] {
  if (isNone(answer) || parseServer(answer) !== undefined) return [];
  return [
    `the existing server needs the form USER@ADDRESS:PORT, with an IP address: ${sourceQuestions.server.example}`,
  ];
}

export function findVersionProblems(answer: string): readonly string[] {
  const { from, to } = supportedVersions;
  const isKnown = /^\d+$/.test(answer) && Number(answer) >= from && Number(answer) <= to;
  return isKnown ? [] : [`the major version must be a number from ${from} to ${to}`];
}
