// The goal that pg_hba.conf has the access rules of the region file. An administrator's lines stay, unless they contradict the region file.
import { mergeRegionAccess } from '../../access/region-rules.ts';
import type { AccessMergeResult } from '../../access/access-merge.ts';
import { formatRule, type AccessRecord } from '../../access/access-file.ts';
import type { RegionContext } from '../../context.ts';
import { checkUnchangedArgv } from '../../files/data-directory.ts';
import { hashText } from '../../../lib/host/files/transfer.ts';
import { getHostFacts, type HostFacts } from '../../look/facts.ts';
import type { Command, Goal } from '../goal.ts';
import { listProblemsOnNodes, listNodeNames, writeFileCommand } from './nodes.ts';
import { reloadCommand } from './data/standby-data.ts';

/** Returns the new content of a host's pg_hba.conf, with the added, removed and remaining lines. */
export function mergeHostAccess({ spec, removeForeign = false }: RegionContext, host: HostFacts): AccessMergeResult {
  return mergeRegionAccess(spec, { text: host.access ?? '', invalid: host.invalidAccess ?? [], removeForeign });
}

/** Whether the host's data directory belongs to a region already, or `cfha adopt` is taking it over. */
export function hasRegionData({ adoption }: RegionContext, { data }: HostFacts): boolean {
  return data.state === 'ours' || (adoption === 'adopt' && data.state === 'foreign');
}

const describeRecord = (record: AccessRecord): string => `line ${String(record.line)} "${formatRule(record)}"`;

function findAccessDifferences(context: RegionContext, host: HostFacts): readonly string[] {
  const { path, mode, owner } = context.accessFile;
  const file = host.files[path];
  // Without a data directory nothing is compared: a later goal creates the instance with this pg_hba.conf.
  if (!hasRegionData(context, host)) return [];
  if (host.access === undefined) return [`${path} is missing or cannot be read`];
  const { text, missing, former, removed } = mergeHostAccess(context, host);
  const found = [
    ...missing.map((line) => `${path} lacks "${line}"`),
    ...former.map((record) => `${path}, ${describeRecord(record)} is no longer in the region file`),
    ...removed.map(
      ({ record, because }) =>
        `${path}, ${describeRecord(record)} is not from the region file and will be removed: ${because}`,
    ),
    ...(file?.mode === mode && file.owner === owner
      ? []
      : [`${path} does not have the owner ${owner} and the mode ${mode}`]),
  ];
  return found.length > 0 || text === host.access
    ? found
    : [`${path} has the right lines in another order, or without the comment "# cfha"`];
}

export function buildAccessWrittenGoal(context: RegionContext): Goal {
  const { accessFile } = context;
  const all = listNodeNames(context);
  const commands = (on: string, host: HostFacts): Command[] => {
    const { text, removed } = mergeHostAccess(context, host);
    const copies = removed.length > 0;
    const copyNote = copies ? `, and keep a copy: ${accessFile.path}.before-cfha` : '';
    const known = host.access === undefined ? '' : hashText(host.access);
    return [
      {
        on,
        summary: `check that ${accessFile.path} is unchanged${copyNote}`,
        run: checkUnchangedArgv(accessFile.path, { known, copies }),
      },
      writeFileCommand(on, { ...accessFile, content: text, bytes: Buffer.byteLength(text) }),
      ...(host.server.state === 'stopped' ? [] : [reloadCommand(context, on)]),
    ];
  };
  return {
    id: 'postgres/access',
    title: 'the access rules of the region file are in force',
    lacks: (facts) => listProblemsOnNodes(all, facts, (host) => findAccessDifferences(context, host)),
    effects: (facts) =>
      listProblemsOnNodes(all, facts, (host) =>
        mergeHostAccess(context, host).removed.map(
          ({ record }) => `${describeRecord(record)} no longer applies to clients`,
        ),
      ),
    commands: (facts) =>
      all.flatMap((name) => {
        const host = getHostFacts(facts, name);
        return findAccessDifferences(context, host).length === 0 ? [] : commands(name, host);
      }),
  };
}
