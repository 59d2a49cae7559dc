// The goal of `cfha adopt` that the configuration files are in the data directory, and the preflight of that move.
import { callNode, type Hosts } from '../../../lib/host/hosts.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { listAgentParameters } from '../../../region/file/schema.ts';
import type { Message } from '../../../region/messages.ts';
import type { RegionContext } from '../../context.ts';
import { requireOnEachNode } from '../../engine/requirements.ts';
import { buildSettingsEdit, serviceUser } from '../../server/data-directory.ts';
import type { Facts, HostFacts } from '../../look/facts.ts';
import type { Goal } from '../../engine/goal.ts';
import { gatherSettingsCall } from './gathering.ts';

const listOuterFiles = ({ outerPaths = {} }: HostFacts): readonly string[] =>
  Object.values(outerPaths).filter((path) => path !== undefined);

function buildRequest({ layout }: RegionContext, { outerPaths = {}, settingLines = [] }: HostFacts) {
  const { bindir, data, version } = layout;
  const names = new Set(settingLines.filter(({ error }) => error === '').map(({ name }) => name));
  return { bindir, data, version, paths: outerPaths, names: [...names] };
}

export function buildSettingsGatheredGoals(context: RegionContext): Goal[] {
  if (context.adoption !== 'adopt') return [];
  const { data } = context.layout;
  return [
    {
      id: 'adopt/files',
      title: `PostgreSQL’s configuration files are in ${data}`,
      ...requireOnEachNode(
        context,
        (host) => listOuterFiles(host).map((path) => `${path} will be moved there, with the files that it includes`),
        (host, on) => [
          {
            on,
            summary: `move ${listOuterFiles(host).join(', ')} to ${data}, and keep copies: FILE.before-cfha`,
            ...buildSettingsEdit(gatherSettingsCall, { ...buildRequest(context, host), onlyProves: false }),
          },
        ],
      ),
    },
  ];
}

/** The agent refuses a postgresql.conf that names socket directories, unless a parameter names the one to use. */
function listSocketFindings({ spec }: RegionContext, { outerPaths, settingLines = [] }: HostFacts): Message[] {
  const line = settingLines.findLast(({ name }) => name === 'unix_socket_directories');
  if (line === undefined || outerPaths?.config_file === undefined) return [];
  if (listAgentParameters(spec)['socketdir'] !== undefined) return [];
  const step = `set agent.parameters.socketdir of the region file to one of ${line.value}`;
  return [{ code: 'ADOPT_LAYOUT', because: `${line.file} sets unix_socket_directories`, step }];
}

/** Returns ADOPT_LAYOUT for each node whose files cannot be moved with the same meaning. Changes nothing. */
export async function proveGathering(
  context: RegionContext,
  hosts: Pick<Hosts, 'run'>,
  facts: Facts,
): Promise<Message[]> {
  const open = Object.entries(facts.hosts).filter(([, host]) => listOuterFiles(host).length > 0);
  const findings = open.map(async ([on, host]): Promise<Message[]> => {
    try {
      const request = { ...buildRequest(context, host), onlyProves: true };
      await callNode(hosts, { on, user: serviceUser }, gatherSettingsCall, request);
      return listSocketFindings(context, host);
    } catch (error) {
      if (!(error instanceof OperationalError)) throw error;
      const because = `the configuration files of ${on} cannot be moved to the data directory: ${error.message}`;
      return [{ code: 'ADOPT_LAYOUT', because, step: 'correct that, which needs no restart of PostgreSQL' }];
    }
  });
  return (await Promise.all(findings)).flat();
}
