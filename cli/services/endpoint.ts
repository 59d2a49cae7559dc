// The bundle of cfha-serve.service.
import { findInvalidOption, serveCommand, type ServeOptions } from '../../status/serve/command.ts';
import { standardOutput } from '../../lib/host/terminal.ts';
import { isOwnGateOpen } from '../../sites/gate/own-gate.ts';
import { parseWholeNumber, readServiceOptions, text, type StartService } from './call.ts';

const required = { port: text, user: text, socket: text, 'server-port': text, database: text };
const optional = { address: text, allow: text, 'tls-cert': text, 'tls-key': text, 'tls-client-ca': text };

export const startService: StartService = (args) => {
  const given = readServiceOptions(args, { ...required, ...optional });
  if (given === undefined || Object.keys(required).some((name) => !Object.hasOwn(given, name))) return undefined;
  const read = (name: keyof typeof given): string => given[name] ?? '';
  const options: ServeOptions = {
    address: read('address'),
    port: parseWholeNumber(given.port),
    socket: read('socket'),
    serverPort: parseWholeNumber(given['server-port']),
    user: read('user'),
    database: read('database'),
    allow: read('allow'),
    tlsCert: read('tls-cert'),
    tlsKey: read('tls-key'),
    tlsClientCa: read('tls-client-ca'),
  };
  return findInvalidOption(options) === undefined ? serveCommand(options, isOwnGateOpen, standardOutput) : undefined;
};
