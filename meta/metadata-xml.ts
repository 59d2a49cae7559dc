// Prints actions and parameters as OCF metadata, in version 1.0 of the format, which every tool accepts (ra-api-1.dtd).
import { advertisedActions, type AdvertisedAction } from './actions.ts';
import { parameters, type ParameterDeclaration } from './parameters.ts';
import { parameterTypes } from './parameter-types.ts';
import { agentAlias, ownAgent } from './agent-names.ts';

/** Escapes a text for an XML element, or for an attribute in double quotes. */
export function escapeXml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;');
}

function formatParameter([name, p]: [string, ParameterDeclaration], pgdata: string): string {
  const value = escapeXml(p.default.replaceAll('$pgdata', () => pgdata));
  return `
    <parameter name="${name}" unique="0" required="0">
      <longdesc lang="en">${escapeXml(p.long)}</longdesc>
      <shortdesc lang="en">${escapeXml(p.short)}</shortdesc>
      <content type="${parameterTypes[p.type].xml}" default="${value}"/>
    </parameter>`;
}

function formatAction(action: AdvertisedAction): string {
  const words = [
    `name="${action.name}"`,
    ...(action.depth === undefined ? [] : [`depth="${action.depth}"`]),
    `timeout="${action.timeout}s"`,
    ...(action.interval === undefined ? [] : [`interval="${action.interval}s"`]),
    ...(action.role === undefined ? [] : [`role="${action.role}"`]),
  ];
  return `\n    <action ${words.join(' ')}/>`;
}

/**
 * Returns the output of the action `meta-data`. The default of the parameter `config` is a file in `pgdata`, as with
 * the pgsql agent. `provider` selects the agent's name, cfpgsql or pgsql, because OCF requires the name in the metadata
 * to match the name of the called file.
 */
export function formatMetadata(pgdata: string = parameters.pgdata.default, provider?: string): string {
  const { type } = provider === agentAlias.provider ? agentAlias : ownAgent;
  return `<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="${type}" version="1.0">
  <version>1.0</version>
  <longdesc lang="en">Runs PostgreSQL as one instance, or as a promotable clone with streaming replication. A drop-in replacement for ocf:heartbeat:pgsql: the same parameters, node attributes, scores and files.</longdesc>
  <shortdesc lang="en">Manages a PostgreSQL instance, with streaming replication</shortdesc>
  <parameters>${Object.entries<ParameterDeclaration>(parameters)
    .map((p) => formatParameter(p, pgdata))
    .join('')}
  </parameters>
  <actions>${advertisedActions.map(formatAction).join('')}
  </actions>
</resource-agent>
`;
}
