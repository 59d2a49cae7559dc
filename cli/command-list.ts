// Every command of cfha, in the order of the help.
import { addAdoptCommand } from './commands/adopt.ts';
import { addBootstrapCommand } from './commands/bootstrap.ts';
import { addCertificatesCommand } from './commands/certificates.ts';
import { addCheckCommand } from './commands/check.ts';
import { addCleanupCommand } from './commands/cleanup.ts';
import { addDiagnoseCommand } from './commands/diagnose.ts';
import { addExplainCommand } from './commands/explain.ts';
import { addExportCommand } from './commands/export.ts';
import { addConfirmOffCommand } from './commands/confirm-off.ts';
import { addFailoverCommand } from './commands/failover.ts';
import { addFeedCommands } from './commands/feed/index.ts';
import { addHistoryCommand } from './commands/history.ts';
import { addInitCommand } from './commands/init.ts';
import { addLbCommand } from './commands/lb.ts';
import { addMigrateCommand } from './commands/migrate.ts';
import { addPauseCommand } from './commands/pause.ts';
import { addRejoinCommand } from './commands/rejoin.ts';
import { addReportCommand } from './commands/report.ts';
import { addRestartCommand } from './commands/restart.ts';
import { addResumeCommand } from './commands/resume.ts';
import { addSchemaCommand } from './commands/schema.ts';
import { addServeCommand } from './commands/serve.ts';
import { addStandbyCommand } from './commands/standby.ts';
import { addStatusCommand } from './commands/status.ts';
import { addSwitchoverCommand } from './commands/switchover.ts';
import { addUnlockCommand } from './commands/unlock.ts';
import { addUnstandbyCommand } from './commands/unstandby.ts';
import { addVerifyCommand } from './commands/verify.ts';
import { addWatcherCommand } from './commands/watcher.ts';
import { addWalCommands } from './commands/wal/index.ts';
import { addSitesCommands } from './commands/sites/index.ts';
import { addBackupCommands } from './commands/backup/index.ts';
import { addMaintenanceCommand } from './commands/maintenance.ts';
import { addScanCommand } from './commands/scan.ts';
import { addUpgradeCommand } from './commands/upgrade.ts';
import { addUpdateCommand } from './commands/update.ts';

/** Functions that each add one command of cfha. */
export const commands = [
  ...[
    addInitCommand,
    addSchemaCommand,
    addBootstrapCommand,
    addAdoptCommand,
    addCertificatesCommand,
    addExportCommand,
    addVerifyCommand,
    addMigrateCommand,
  ],
  ...[
    addStatusCommand,
    addHistoryCommand,
    addCheckCommand,
    addDiagnoseCommand,
    addReportCommand,
    addExplainCommand,
    addSwitchoverCommand,
    addFailoverCommand,
    addConfirmOffCommand,
    addRejoinCommand,
    addUnlockCommand,
    addCleanupCommand,
    addStandbyCommand,
    addUnstandbyCommand,
  ],
  ...[addRestartCommand, addPauseCommand, addResumeCommand],
  ...[addBackupCommands, addMaintenanceCommand, addScanCommand, addUpdateCommand, addUpgradeCommand],
  ...[addWalCommands, addServeCommand, addWatcherCommand, addLbCommand, addFeedCommands, addSitesCommands],
] as const;
