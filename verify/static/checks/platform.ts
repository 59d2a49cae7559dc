// Checks of the operating system: collation libraries, tablespace directories, and programs that start or restart
// services without the cluster.
import { findPackaging } from '../../../lib/postgres/packagings.ts';
import type { CibFacts } from '../../../status/facts/cib-facts.ts';
import { readBindir, readParameter } from '../../../status/facts/cib-queries.ts';
import { listAutomaticInstallations, listAutomaticRestarts } from '../../../node/facts/automatic-updates.ts';
import { selectStartersForData } from '../../../node/facts/starters.ts';
import {
  passIfEqual,
  passCheck,
  createUnknownVerdict,
  failIfProblems,
  createInapplicableVerdict,
} from '../../../status/judge/configuration/check.ts';
import type { RegionCheck } from '../facts.ts';
import type { CollationDifference } from '../readers/server.ts';
import { listValuesByNode } from './nodes.ts';
import { listNodesWithServer } from './each-server.ts';

const collationCitation = 'PostgreSQL manual, ALTER COLLATION and ALTER DATABASE: REFRESH COLLATION VERSION';

function describeCollation(node: string, { database, collation, recorded, actual }: CollationDifference): string {
  return `${node}: database ${database}${collation === undefined ? '' : `, collation ${collation}`}: recorded version ${recorded}, version of this node ${actual ?? 'none'}`;
}

export const platformChecks: readonly RegionCheck[] = [
  ...(['glibc', 'ICU'] as const).map((library): RegionCheck => ({
    code: `${library.toUpperCase()}_ALIKE`,
    severity: 'critical',
    asks: 'nodes',
    says: `every node has the same version of ${library}: another version may sort text differently, and after a failover text indexes would then be corrupt without an error`,
    source: 'wiki.postgresql.org/wiki/Locale_data_changes',
    judge: ({ nodes }) =>
      nodes.every(({ platform }) => platform.libraries[library] === undefined)
        ? createUnknownVerdict(`no node reports a version of ${library}`)
        : passIfEqual(
            'version',
            listValuesByNode(nodes, ({ platform }) => platform.libraries[library] ?? ''),
          ),
    remedy:
      'install the same release of the operating system on all nodes; if the primary has moved to another node while the versions differed, REINDEX all text indexes',
  })),
  {
    code: 'COLLATIONS',
    severity: 'critical',
    asks: 'nodes',
    says: 'every node has the collation versions with which the indexes were built',
    source: collationCitation,
    judge: ({ nodes }) => {
      if (listNodesWithServer(nodes).length === 0) return createUnknownVerdict('no PostgreSQL server answers');
      return failIfProblems(
        nodes.flatMap(({ node, platform }) => platform.collations.map((one) => describeCollation(node, one))),
        'all versions are the recorded ones',
      );
    },
    remedy:
      'on the primary, in each listed database: reindex database NAME; alter database NAME refresh collation version; for a collation: alter collation NAME refresh version',
  },
  {
    code: 'TABLESPACES',
    severity: 'critical',
    asks: 'nodes',
    says: 'every tablespace directory exists on every node, belongs to the service user, and has no other content',
    source: 'PostgreSQL manual, CREATE TABLESPACE: a standby stops if the directory is missing',
    judge: ({ nodes, cib }) => {
      const all = nodes.flatMap(({ node, platform }) => platform.tablespaces.map((one) => ({ node, ...one })));
      if (all.length === 0)
        return listNodesWithServer(nodes).some(({ server }) => !server.standby)
          ? createInapplicableVerdict('the primary has no tablespaces')
          : createUnknownVerdict('the primary does not answer');
      // An empty tablespace directory is acceptable on a standby, but not on the primary.
      const isPrimary = (name: string) => cib.view.nodes.find((node) => node.name === name)?.role === 'Promoted';
      const bad = all.filter(({ node, state }) => state !== 'ours' && (state !== 'empty' || isPrimary(node)));
      return failIfProblems(
        bad.map(({ node, directory, state }) => `${node}: ${directory} is ${state}`),
        ...all.map(({ node, directory }) => `${node}: ${directory}`),
      );
    },
    remedy: 'run install -d -o postgres -m 700 DIRECTORY on the node; then pcs resource cleanup',
  },
  {
    code: 'OTHER_STARTERS',
    severity: 'critical',
    asks: 'nodes',
    says: 'only the cluster starts PostgreSQL on the region’s data: no systemd unit, no Debian cluster with `auto` in start.conf, and no @reboot cron job does',
    source: 'ClusterLabs/PAF#127: Pacemaker mistakes a server that started before the cluster for the primary',
    judge: ({ nodes, cib }) => {
      const data = readParameter(cib.postgres, 'pgdata');
      return failIfProblems(
        nodes.flatMap(({ node, platform }) =>
          selectStartersForData(platform.starters, data).map(({ what, command }) => `${node}: ${what}: ${command}`),
        ),
        'nothing else starts PostgreSQL',
      );
    },
    remedy:
      'run systemctl disable UNIT (without --now while its server is in use); write manual into start.conf; remove the cron job',
  },
  {
    code: 'NEEDRESTART',
    severity: 'warning',
    asks: 'nodes',
    says: 'needrestart does not restart the cluster’s services after an update: that would fence nodes or stop the primary',
    source: 'docs/operate/other-programs.md#automatic-updates',
    judge: ({ nodes }) => {
      if (nodes.every(({ platform }) => platform.needrestart === undefined))
        return passCheck('needrestart is not installed');
      const restarts = nodes.flatMap(({ node, platform }) =>
        listAutomaticRestarts(platform).map((what) => `${node}: ${what}`),
      );
      return failIfProblems(restarts, 'needrestart excludes the cluster’s services');
    },
    remedy:
      'write into /etc/needrestart/conf.d/cfha.conf: $nrconf{override_rc}{qr(^(corosync|pacemaker|pcsd)\\b)} = 0;',
  },
  {
    code: 'NETWORKD',
    severity: 'warning',
    asks: 'nodes',
    says: 'a restart of systemd-networkd, as by netplan apply or needrestart, keeps the virtual IP and cfha’s routes',
    source: 'systemd.network(5), KeepConfiguration',
    judge: ({ nodes }) =>
      failIfProblems(
        nodes.flatMap(({ node, platform: { exclusiveNetworks = [] } }) =>
          exclusiveNetworks.map((name) => `${node}: ${name} lacks KeepConfiguration`),
        ),
        'systemd-networkd manages no device, or keeps its configuration',
      ),
    remedy:
      'write the lines [Network] and KeepConfiguration=static into /etc/systemd/network/FILE.d/cfha.conf, for each listed file',
  },
  {
    code: 'JOURNAL_KEPT',
    severity: 'advice',
    asks: 'nodes',
    says: 'the journal is on disk, so that cfha report and cfha history have a fenced node’s last messages',
    source: 'journald.conf(5), Storage: Enterprise Linux keeps the journal in memory',
    judge: ({ nodes }) =>
      failIfProblems(
        nodes.flatMap(({ node, platform }) =>
          platform.isJournalVolatile === true ? `${node}: the journal is in /run` : [],
        ),
        'no journal is in memory',
      ),
    remedy:
      'mkdir -p /var/log/journal && systemd-tmpfiles --create --prefix=/var/log/journal && systemctl kill --signal=USR1 systemd-journald',
  },
  {
    code: 'UNATTENDED_UPGRADES',
    severity: 'warning',
    asks: 'nodes',
    says: 'automatic updates exclude Corosync, Pacemaker and PostgreSQL: otherwise all nodes would restart them in the same hour',
    source: 'docs/operate/other-programs.md#automatic-updates',
    judge: ({ nodes, cib }) => {
      if (nodes.every(({ platform }) => platform.upgrades === undefined))
        return passCheck('there are no automatic updates');
      const bad = nodes.flatMap(({ node, platform, versions }) =>
        listAutomaticInstallations(platform, findServerPackage(cib, versions['postgres'])).map(
          (what) => `${node}: ${what}`,
        ),
      );
      return failIfProblems(bad, 'automatic updates exclude these packages');
    },
    remedy:
      'with apt: Unattended-Upgrade::Package-Blacklist { "corosync"; "pacemaker"; "postgresql"; }; with dnf: excludepkgs=corosync*,pacemaker*,postgresql*',
  },
];

/**
 * Returns the name of the PostgreSQL server's package; undefined if the node has not reported a version, such as
 * `15.5`.
 */
function findServerPackage(cib: CibFacts, version = ''): string | undefined {
  const major = Number.parseInt(version, 10);
  return Number.isNaN(major) ? undefined : findPackaging(readBindir(cib), major).server;
}
