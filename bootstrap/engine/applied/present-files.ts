// Reads the files that a run would replace, for the values that they have now.
import { findConnectionError, type Hosts } from '../../../lib/host/hosts.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { getOwn } from '../../../lib/own-property.ts';
import type { RegionContext } from '../../context.ts';
import type { Facts, HostFacts } from '../../look/facts.ts';
import { listRepositoryFiles } from '../../backup/repository/files.ts';
import { findRepository } from '../../../region/repository/repository.ts';
import { asServiceUserArgv } from '../../server/commands.ts';
import type { WantedFile } from '../wanted-file.ts';

/** What a node has in one place, and what it should have. Both may contain secrets. */
export type PresentFile = Readonly<{ node: string; path: string; present: string; wanted: string }>;

const maxBytes = 1024 * 1024;

function listWantedFiles(context: RegionContext, node: string): readonly WantedFile[] {
  const repository = findRepository(context.spec);
  return [
    context.settingsFile,
    ...context.secretFiles,
    ...context.monitoringFiles,
    ...context.jobFiles.filter(({ mode }) => mode !== '0644'),
    ...(getOwn(context.certificateFiles, node) ?? []),
    ...(repository === undefined ? [] : listRepositoryFiles(context, repository)),
  ];
}

/** Root does not open a file that the service user could replace by a link. */
async function readFile(
  hosts: Pick<Hosts, 'run'>,
  node: string,
  { path, owner }: WantedFile,
): Promise<readonly string[]> {
  const argv = ['timeout', '60', 'head', '-c', String(maxBytes), '--', path] as const;
  const result = await hosts.run(node, { argv: owner === 'root' ? argv : asServiceUserArgv(...argv) });
  const lost = findConnectionError(result);
  if (lost !== undefined) throw new OperationalError(`${node}: ${path} cannot be read: ${lost}`);
  // A file with wrong rights tells nothing, and the run repairs it.
  return result.code === 0 ? [result.stdout] : [];
}

/** Leaves out a file that a node lacks. */
export async function readPresentFiles(
  context: RegionContext,
  hosts: Pick<Hosts, 'run'>,
  facts: Facts,
): Promise<readonly PresentFile[]> {
  const readNode = async ([node, { files, access = '' }]: readonly [string, HostFacts]): Promise<PresentFile[]> => {
    const found = [{ node, path: context.accessFile.path, present: access, wanted: context.accessFile.content }];
    for (const file of listWantedFiles(context, node)) {
      const hash = getOwn(files, file.path)?.sha256;
      if (hash === undefined) continue;
      const texts = hash === file.sha256 ? [file.content] : await readFile(hosts, node, file);
      found.push(...texts.map((present) => ({ node, path: file.path, present, wanted: file.content })));
    }
    return found;
  };
  return (await Promise.all(Object.entries(facts.hosts).map(readNode))).flat();
}
