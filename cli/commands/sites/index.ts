// cfha sites
import type { Family } from '../../declaration.ts';
import { sitesBootstrapDeclaration } from '../bootstrap.ts';
import { sitesInitDeclaration } from '../init.ts';
import { archiveDeclaration } from './archive.ts';
import { configOption } from './config-option.ts';
import { confirmOffDeclaration, failoverDeclaration } from './failover.ts';
import { importDeclaration, migrateDeclaration, migrateStepDeclaration } from './import.ts';
import { installDeclaration } from './install.ts';
import { jobDeclarations } from './jobs.ts';
import { partnerCallDeclarations } from './partner-calls.ts';
import { rejoinDeclaration } from './rejoin.ts';
import { removeDeclaration } from './remove.ts';
import { serviceDeclarations } from './services.ts';
import { statusDeclaration } from './status.ts';
import { switchoverDeclaration } from './switchover.ts';
import { verifyDeclaration } from './verify.ts';
import { witnessFamily, witnessSecretDeclaration } from './witness.ts';

export const sitesFamily: Family = {
  word: 'sites',
  summary: 'Manage a pair of sites without a cluster manager',
  group: 'beyond',
  options: { config: configOption },
  note: 'For the configuration file, the jobs and the automatic failover, see docs/sites/sites.md',
  examples: [
    ['cfha sites bootstrap sites.yaml', 'on an administrator’s host: build a pair from bare servers'],
    ['cfha sites import > /etc/cfha/global.yaml', 'convert /etc/sysconfig/pgsql-replication'],
    ['cfha sites install', 'on the witnesses, then on the second site, then on the first'],
    ['cfha sites status', 'on any host with the file: the state and the next step'],
    ['cfha sites rejoin', 'on a site that is up again; to make that site the primary, run cfha sites switchover'],
  ],
  commands: [
    sitesInitDeclaration,
    sitesBootstrapDeclaration,
    importDeclaration,
    migrateDeclaration,
    migrateStepDeclaration,
    installDeclaration,
    witnessFamily,
    witnessSecretDeclaration,
    removeDeclaration,
    statusDeclaration,
    verifyDeclaration,
    archiveDeclaration,
    switchoverDeclaration,
    failoverDeclaration,
    confirmOffDeclaration,
    rejoinDeclaration,
    ...jobDeclarations,
    ...serviceDeclarations,
    ...partnerCallDeclarations,
  ],
};
