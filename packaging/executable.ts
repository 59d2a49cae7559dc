// Provides what every kind of package contains: the executable, and the files that list its contents.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  buildRecordName,
  findBuildFolder,
  heldBuildVariable,
  type Architecture,
  type BuildRecord,
} from './build-record.ts';
import { readComponents, type Components } from './components.ts';
import { formatThirdPartyNotices } from './notices.ts';
import { generatedFileNames } from './package-contents.ts';
import { isCheckedOutUnchanged, repositoryFolder } from './repository.ts';
import { formatSbom, type Edition } from './sbom.ts';

const locateBuildRecord = (architecture: Architecture): string =>
  join(repositoryFolder, findBuildFolder(architecture), buildRecordName);

function readBuildRecord(architecture: Architecture): BuildRecord {
  return JSON.parse(readFileSync(locateBuildRecord(architecture), 'utf8')) as BuildRecord;
}

/**
 * Builds the cfha executable, unless the existing build is from the checked-out commit and no tracked file has changed.
 */
export function buildExecutableIfStale(architecture: Architecture): void {
  if (process.env[heldBuildVariable] === join(repositoryFolder, findBuildFolder(architecture))) return;
  const isBuilt = existsSync(locateBuildRecord(architecture));
  if (isBuilt && isCheckedOutUnchanged(readBuildRecord(architecture).commit)) return;
  execFileSync(process.execPath, [join(repositoryFolder, 'scripts/build.ts'), architecture], { stdio: 'inherit' });
}

/** Writes the SBOM and the licence notices of the built executable into a folder. Returns what they list. */
export function writeInventory(edition: Edition, architecture: Architecture, folder: string): Components {
  const record = readBuildRecord(architecture);
  const components = readComponents(record.packageFolders.map((one) => join(repositoryFolder, one)));
  writeFileSync(join(folder, generatedFileNames.notices), formatThirdPartyNotices(components));
  writeFileSync(join(folder, generatedFileNames.sbom), formatSbom({ ...edition, record, components }));
  return components;
}
