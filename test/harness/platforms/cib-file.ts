// A CIB in a file, which the real pcs of a release changes by bootstrap's commands.
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findNodeLayout } from '../../../region/inventory/node-layout.ts';
import { formatSurveyScript, parseSurvey, type Survey } from '../../../bootstrap/hosts/survey.ts';
import { findCibDifferences, listEditCommands } from '../../../bootstrap/cluster/cib/configuration-differences.ts';
import { buildDesiredConfiguration } from '../../../bootstrap/cluster/cib/desired-configuration.ts';
import type { CibDifference } from '../../../bootstrap/cluster/cib/difference.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';
import { buildEnvArgv, formatCommandLine } from '../../../lib/host/processes/shell.ts';
import { parseCibConfiguration, type Configuration } from '../../../lib/pacemaker/cib/configuration.ts';
import { selectDialect } from '../../../lib/pacemaker/dialect.ts';
import { createCibEditor } from '../../../lib/pacemaker/pcs.ts';
import { root } from '../checkout.ts';
import type { Release } from './in-release.ts';

export const cibPath = '/run/changed.xml';

export type CibFile = Readonly<{
  survey: Survey;
  read: () => string;
  write: (xml: string) => void;
  /** Corrects the differences, and returns the commands. Throws if a command fails, or if a difference remains. */
  correct: (compare: (found: Configuration) => readonly CibDifference[]) => Promise<readonly string[]>;
  /** Corrects the differences from a region file. */
  configure: (spec: RegionSpec) => Promise<readonly string[]>;
}>;

// Pacemaker gives a fence agent only a few seconds for its metadata, which a busy machine exceeds.
const saveFenceMetadata = `cd /usr/sbin; fence_vmware_soap -o metadata >/run/metadata; mv fence_vmware_soap /usr/lib
cat >fence_vmware_soap <<'END'
#!/bin/sh
input=$(cat)
case $*$input in *metadata*) cat /run/metadata ;; *) printf '%s\\n' "$input" | /usr/lib/fence_vmware_soap "$@" ;; esac
END
chmod 755 fence_vmware_soap`;

/** Installs the resource agent, and creates an empty CIB. */
export async function createCibFile(release: Release): Promise<CibFile> {
  copyFileSync(join(root, 'dist/cfha'), join(release.root, 'usr/sbin/cfha'));
  await release.shell(
    `cd /usr/lib/ocf/resource.d; mkdir custom; ln -s /usr/sbin/cfha custom/cfpgsql; cibadmin --empty >${cibPath}`,
  );
  await release.shell(saveFenceMetadata);
  const survey = parseSurvey(await release.run(['sh', '-c', formatSurveyScript([])]));
  const read = (): string => readFileSync(join(release.root, cibPath), 'utf8');
  const correct: CibFile['correct'] = async (compare) => {
    const editor = createCibEditor(cibPath, selectDialect(survey.versions));
    const commands = listEditCommands(compare(parseCibConfiguration(read())), editor);
    for (const argv of commands) await release.shell(formatCommandLine(buildEnvArgv({ argv })));
    const left = compare(parseCibConfiguration(read())).flatMap(({ descriptions }) => descriptions);
    if (left.length > 0) throw new Error(`not corrected: ${left.join('; ')}\n${read()}`);
    return commands.map((argv) => argv.join(' '));
  };
  const configure: CibFile['configure'] = (spec) => {
    const layout = findNodeLayout(spec, { ...survey, servers: { 15: '/usr/lib/postgresql/15/bin' } }, 15);
    return correct((found) => findCibDifferences(buildDesiredConfiguration(spec, layout), found));
  };
  return { survey, read, write: (xml) => writeFileSync(join(release.root, cibPath), xml), correct, configure };
}
