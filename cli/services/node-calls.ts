// All node calls, by name. Only the module of the requested call is loaded.
import type { AnyNodeCall, CallLoaders } from '../../lib/host/node-calls/node-end.ts';

// Git merges this list by lines, so each entry stays on one.
// prettier-ignore
export const nodeCalls: CallLoaders = new Map<string, () => Promise<AnyNodeCall>>([
  ['file-system', async () => (await import('../../node/facts/file-system.ts')).fileSystemCall],
  ['debian-clusters', async () => (await import('../../node/facts/starters.ts')).debianClustersCall],
  ['layout', async () => (await import('../../node/data/layout.ts')).layoutCall],
  ['test-files', async () => (await import('../../lib/host/system-files/reader-test.ts')).testFilesCall],
  ['inspect-tar', async () => (await import('../../bootstrap/files/source/physical/tar-inspection.ts')).inspectTarCall],
  ['dump-file-extensions', async () => (await import('../../bootstrap/files/source/dump-file.ts')).dumpFileExtensionsCall],
  ['restore-dump-file', async () => (await import('../../bootstrap/files/source/dump-file.ts')).restoreFileCall],
  ['ensure-superuser', async () => (await import('../../bootstrap/files/source/superuser.ts')).ensureSuperuserCall],
  ['analyze-copy', async () => (await import('../../bootstrap/files/source/statistics.ts')).analyzeCall],
  ['attach-tablespaces', async () => (await import('../../bootstrap/files/source/tablespaces.ts')).attachTablespacesCall],
  ['discard-tablespaces', async () => (await import('../../bootstrap/files/source/tablespaces.ts')).discardTablespacesCall],
  ['add-host', async () => (await import('../../bootstrap/files/hosts-file.ts')).addHostCall],
  ['move-host', async () => (await import('../../bootstrap/files/hosts-file.ts')).moveHostCall],
  ['install-own', async () => (await import('../../bootstrap/files/own-executable.ts')).installOwnCall],
  ['install-units', async () => (await import('../../lib/host/system-files/installation.ts')).installUnitsCall],
  ['inspect-place', async () => (await import('../../bootstrap/restore/inspection.ts')).inspectPlaceCall],
  ['backup-files', async () => (await import('../../bootstrap/restore/backup-files.ts')).backupFilesCall],
  ['restore-backup', async () => (await import('../../bootstrap/restore/restore-command.ts')).restoreBackupCall],
  ['stop-restore', async () => (await import('../../bootstrap/restore/restore-command.ts')).stopRestoreCall],
  ['discard-restore', async () => (await import('../../bootstrap/restore/restore-command.ts')).discardRestoreCall],
  ['separate-copy', async () => (await import('../../bootstrap/restore/separation.ts')).separateCopyCall],
  ['collect-settings', async () => (await import('../../bootstrap/restore/former-settings.ts')).collectSettingsCall],
  ['free-locations', async () => (await import('../../node/data/free-location.ts')).freeLocationsCall],
  ['inspect-repository', async () => (await import('../../bootstrap/repository/inspection.ts')).inspectRepositoryCall],
]);
