// The bundle of cfha-serve.service.
import { findInvalidOption, serveCommand, type ServeOptions } from '../../health/command.ts';
import { standardOutput } from '../../lib/host/terminal.ts';
import { isOwnGateOpen } from '../../sites/gate/own-gate.ts';
import { parseWholeNumber, readServiceOptions, text, type StartService } from './call.ts';

const required = { port: text, user: text, socket: text, 'server-port': text, database: text };
const optional = { address: text, allow: text, 'tls-cert': text, 'tls-key': text, 'tls-client-ca': text };

export const startService: StartService = (args) => {
  const given = readServiceOptions(args, { ...required, ...optional });
  if (given === undefined || Object.keys(required).some((name) => !Object.hasOwn(given, name))) return undefined;
  const { user = '', socket = '', database = '', address = '', allow = '' } = given;
  const { 'tls-cert': tlsCert = '', 'tls-key': tlsKey = '', 'tls-client-ca': tlsClientCa = '' } = given;
  const ports = { port: parseWholeNumber(given.port), serverPort: parseWholeNumber(given['server-port']) };
  const options: ServeOptions = { ...ports, user, socket, database, address, allow, tlsCert, tlsKey, tlsClientCa };
  return findInvalidOption(options) === undefined ? serveCommand(options, isOwnGateOpen, standardOutput) : undefined;
};
