// Reads the settings for `cfha backup`. A node of a Pacemaker cluster has them in jobs.json, which `cfha bootstrap` writes. A site of a
// pair has only global.yaml, the configuration of the pair.
import { formatFileProblems } from '../../lib/config-file/yaml-file.ts';
import { exists } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { backupSchema, jobSettingsFile, readJobSettings, type JobSettings } from '../../lib/jobs/settings.ts';
import { configFile } from '../config/site-name.ts';
import { readHostConfig } from '../config/site.ts';

/** Returns the settings in jobs.json. On a host that has only global.yaml, derives the settings from that file. */
export function readBackupJobSettings(): JobSettings {
  if (exists(jobSettingsFile) || !exists(configFile)) return readJobSettings(jobSettingsFile);
  const found = readHostConfig(configFile, { readsSecret: false });
  if ('problems' in found) throw new OperationalError(formatFileProblems(configFile, found.problems));
  const { postgres, archive } = found.spec;
  if (archive === undefined)
    throw new OperationalError(`${configFile} has no key archive, which backups need: see docs/sites/sites-archive.md`);
  return {
    data: postgres.data,
    programs: postgres.programs,
    standbys: 1,
    backup: backupSchema.parse({}),
    archive: { directory: archive.write, mirror: archive.read, keepDays: archive.days },
  };
}
