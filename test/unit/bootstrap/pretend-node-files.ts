// The calls that change a simulated host's executable and /etc/hosts.
import type { HostFacts } from '../../../bootstrap/look/facts.ts';

type Effect = (call: Readonly<{ host: { [Key in 'names' | 'files']: HostFacts[Key] }; sent: string }>) => undefined;

const readRequest = (sent: string) =>
  (JSON.parse(sent) as { request: Record<'address' | 'name' | 'path' | 'sha256', string> }).request;

export const nodeFileEffects = {
  'add-host': ({ host, sent }) => {
    const { address, name } = readRequest(sent);
    host.names = { ...host.names, [name]: [address] };
  },
  'install-own': ({ host, sent }) => {
    const { path, sha256 } = readRequest(sent);
    host.files = { ...host.files, [path]: { sha256, mode: '0755', owner: 'root' } };
  },
} satisfies Record<string, Effect>;
