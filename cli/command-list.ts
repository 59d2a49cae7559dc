// Every command of cfha, in the order of the help.
import { addAdopt } from './commands/adopt.ts';
import { addBootstrap } from './commands/bootstrap.ts';
import { addCertificates } from './commands/certificates.ts';
import { addCheck } from './commands/check.ts';
import { addCleanup } from './commands/cleanup.ts';
import { addDiagnose } from './commands/diagnose.ts';
import { addExplain } from './commands/explain.ts';
import { addExport } from './commands/export.ts';
import { addFailover } from './commands/failover.ts';
import { addFeed } from './commands/feed/index.ts';
import { addHistory } from './commands/history.ts';
import { addInit } from './commands/init.ts';
import { addLb } from './commands/lb.ts';
import { addMigrate } from './commands/migrate.ts';
import { addPause } from './commands/pause.ts';
import { addRejoin } from './commands/rejoin.ts';
import { addReport } from './commands/report.ts';
import { addRestart } from './commands/restart.ts';
import { addResume } from './commands/resume.ts';
import { addSchema } from './commands/schema.ts';
import { addServe } from './commands/serve.ts';
import { addStandby } from './commands/standby.ts';
import { addStatus } from './commands/status.ts';
import { addSwitchover } from './commands/switchover.ts';
import { addUnlock } from './commands/unlock.ts';
import { addUnstandby } from './commands/unstandby.ts';
import { addVerify } from './commands/verify.ts';
import { addWatcher } from './commands/watcher.ts';
import { addWal } from './commands/wal/index.ts';
import { addSites } from './commands/sites/index.ts';
import { addBackup } from './commands/backup/index.ts';
import { addMaintenance } from './commands/maintenance.ts';
import { addScan } from './commands/scan.ts';
import { addUpdate } from './commands/update.ts';

/** Functions that each add one command of cfha. */
export const commands = [
  ...[addInit, addSchema, addBootstrap, addAdopt, addCertificates, addExport, addVerify, addMigrate],
  ...[
    addStatus,
    addHistory,
    addCheck,
    addDiagnose,
    addReport,
    addExplain,
    addSwitchover,
    addFailover,
    addRejoin,
    addUnlock,
    addCleanup,
    addStandby,
    addUnstandby,
  ],
  ...[addRestart, addPause, addResume],
  ...[addBackup, addMaintenance, addScan, addUpdate],
  ...[addWal, addServe, addWatcher, addLb, addFeed, addSites],
] as const;
