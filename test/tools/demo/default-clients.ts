// Runs verify's clients with default settings until the input ends, and prints their waits as JSON. Argument: the
// password's file.
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { startDefaultClients } from '../../../verify/client/default-clients.ts';
import { clientDefaults } from '../../harness/testbed/client-process.ts';

export const defaultClientsProgram = import.meta.filename;

if (import.meta.main) {
  const stop = startDefaultClients({
    ...clientDefaults,
    prefersTls: true,
    password: readFileSync(process.argv[2] ?? '', 'utf8').trim(),
  });
  await text(process.stdin);
  process.stdout.write(JSON.stringify(await stop()));
}
