// Parses libpq's connection URIs. Unlike a URL, such a URI may have several hosts or none, and `+` and `#` are ordinary
// characters.
// https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-CONNSTRING-URIS
import { unescape as decodePercents } from 'node:querystring';
import { OperationalError } from '../../../host/processes/exec.ts';

export type Parameter = readonly [key: string, value: string];

const scheme = /^postgres(?:ql)?:\/\//;

export const isConnectionUri = (text: string): boolean => scheme.test(text);

/** Returns the parameters of a URI in their order. Throws `OperationalError` for a syntax error. */
export function parseConnectionUri(uri: string): readonly Parameter[] {
  const [, user = '', password = '', servers = '', dbname = '', query = ''] =
    /^(?:([^:@/]*)(?::([^@/]*))?@)?([^/?]*)\/?([^?]*)\??(.*)$/s.exec(uri.replace(scheme, '')) ?? [];
  const parts = Object.entries({ user, password, ...parseServers(servers), dbname }).filter(([, text]) => text !== '');
  return [...parts.map(([key, text]): Parameter => [key, decode(text)]), ...parseQuery(query)];
}

function parseServers(text: string): { host: string; port: string } {
  const servers = text
    .split(',')
    .map((server) => /^(?:\[([^\]]+)\]|(?!\[)([^:]*))(?::(.*))?$/s.exec(server) ?? refuse('an invalid IPv6 address'));
  return {
    host: servers.map(([, ipv6, name]) => ipv6 ?? name).join(),
    port: servers.map(([, , , port]) => port).join(),
  };
}

function parseQuery(query: string): readonly Parameter[] {
  return (query === '' ? [] : query.replace(/&$/, '').split('&')).map((pair) => {
    const [key = '', value, ...more] = pair.split('=').map(decode);
    if (value === undefined || more.length > 0) refuse('a parameter that is not KEY=VALUE');
    // libpq also accepts this spelling of JDBC.
    return key === 'ssl' && value === 'true' ? ['sslmode', 'require'] : [key, value];
  });
}

function decode(text: string): string {
  return /%(?![\da-f]{2})|%00/i.test(text) ? refuse('a % that starts no valid code') : decodePercents(text);
}

function refuse(fault: string): never {
  throw new OperationalError(`the connection URI has ${fault}`);
}
