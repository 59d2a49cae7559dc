// Gives `cfha backup` its settings on a site of a pair, which has global.yaml instead of jobs.json.
import { formatFileProblems } from '../../lib/config-file/yaml-file.ts';
import { exists } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { backupSchema, jobSettingsFile, readJobSettings, type JobSettings } from '../../lib/jobs/settings.ts';
import { configFile } from '../config/site-name.ts';
import { readHostConfig } from '../config/site.ts';

/** Returns the settings in jobs.json; on a host that has only global.yaml, the settings that follow from that file. */
export function readBackupJobSettings(): JobSettings {
  if (exists(jobSettingsFile) || !exists(configFile)) return readJobSettings(jobSettingsFile);
  const found = readHostConfig(configFile, { readsSecret: false });
  if ('problems' in found) throw new OperationalError(formatFileProblems(configFile, found.problems));
  const { postgres, archive } = found.spec;
  if (archive === undefined)
    throw new OperationalError(`${configFile} has no key archive, which backups need: see docs/sites-archive.md`);
  return {
    ...{ data: postgres.data, programs: postgres.programs, standbys: 1, backup: backupSchema.parse({}) },
    archive: { directory: archive.write, mirror: archive.read, keepDays: archive.days },
  };
}
