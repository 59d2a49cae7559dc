// The goal that pg_hba.conf has the access rules of the region file. An administrator's lines stay, unless they
// contradict the region file.
import { listProblemsOnNodes, listNodeNames, writeFileCommand } from '../engine/requirements.ts';
import { reloadCommand } from './commands.ts';
import { listAccessSizeProblems, hasRegionData, mergeHostAccess, testNewFilesCommand } from './host-access.ts';
import { formatRule, type AccessRecord } from '../../region/access/access-file.ts';
import type { RegionContext } from '../context.ts';
import { buildSettingsEdit } from './data-directory.ts';
import { getHostFacts, type HostFacts } from '../look/facts.ts';
import type { Command, Goal } from '../engine/goal.ts';
import { encodeLosslessly } from '../../lib/host/files/lossless-text.ts';
import { getOwn } from '../../lib/own-property.ts';
import { hashText } from '../../lib/host/files/transfer.ts';
import { checkUnchangedCall } from '../../lib/node/data/settings-files.ts';
import { hideAccessPassword } from '../../region/access/access-line.ts';

const describeRecord = (record: AccessRecord): string => `line ${String(record.line)} "${formatRule(record)}"`;

function findAccessDifferences(context: RegionContext, host: HostFacts): readonly string[] {
  const { path, mode, owner } = context.accessFile;
  const file = getOwn(host.files, path);
  // Without a data directory nothing is compared: a later goal creates the instance with this pg_hba.conf.
  if (!hasRegionData(context, host)) return [];
  if (host.access === undefined) return [`${path} is missing or cannot be read`];
  const { text, missing, former, removed } = mergeHostAccess(context, host);
  const found = [
    ...listAccessSizeProblems(context, host),
    ...missing.map((line) => `${path} lacks "${hideAccessPassword(line)}"`),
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
    : [`${path} has the right lines in another order, after a byte order mark, or without the comment "# cfha"`];
}

export function buildAccessWrittenGoal(context: RegionContext): Goal {
  const { accessFile } = context;
  const commands = (on: string, host: HostFacts): Command[] => {
    const { text, removed } = mergeHostAccess(context, host);
    const copies = removed.length > 0;
    const copyNote = copies ? `, and keep a copy: ${accessFile.path}.before-cfha` : '';
    const known = host.access === undefined ? null : hashText(host.access);
    const check = buildSettingsEdit(checkUnchangedCall, { file: accessFile.path, known, copies });
    return [
      { on, summary: `check that ${accessFile.path} is unchanged${copyNote}`, ...check },
      writeFileCommand(on, { ...accessFile, content: text, bytes: encodeLosslessly(text).length }),
      ...(host.server.state === 'stopped' ? [] : [reloadCommand(context, on)]),
    ];
  };
  return {
    id: 'postgres/access',
    title: 'the access rules of the region file are in force',
    lacks: (facts) => listProblemsOnNodes(context, facts, (host) => findAccessDifferences(context, host)),
    effects: (facts) =>
      listProblemsOnNodes(context, facts, (host) => {
        const { former, removed } = mergeHostAccess(context, host);
        return [...former, ...removed.map(({ record }) => record)].map(
          (record) => `${describeRecord(record)} no longer applies to clients`,
        );
      }),
    commands: (facts) => {
      const open = listNodeNames(context).filter(
        (name) => findAccessDifferences(context, getHostFacts(facts, name)).length > 0,
      );
      return [
        ...open.map((name) => testNewFilesCommand(context, name, getHostFacts(facts, name))),
        ...open.flatMap((name) => commands(name, getHostFacts(facts, name))),
      ];
    },
  };
}
