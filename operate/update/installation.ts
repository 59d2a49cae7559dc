// Finds the programs and the data directory of the version to which a major upgrade leads.
import { formatSurveyScript, parseSurvey } from '../../bootstrap/hosts/survey.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { findNodeLayout } from '../../region/inventory/node-layout.ts';
import { refuseIf } from './procedure.ts';
import { listNodes, type ConnectedRegion, type Installation } from './region.ts';
import { expectRepositoryUpgradable } from './repository.ts';

/** Returns the data directory and the bindir that `cfha bootstrap` uses for a PostgreSQL major version. */
export async function findInstallation(region: ConnectedRegion, version: number): Promise<Installation> {
  // After pg_upgrade, the server has a new system identifier and starts again at timeline 1. That server would fetch
  // the former version's timeline history files from the archive. `cfha wal restore` and pgBackRest prevent that,
  // because they compare the system identifier. cfha sets its own command without the key `restore_command`, so that
  // key is accepted only with pgBackRest.
  refuseIf(
    region.spec.postgres.archive?.restore_command?.includes('pgbackrest') === false,
    'postgres.archive.restore_command could restore WAL of the former version into the upgraded server. Remove postgres.archive for the upgrade',
  );
  await expectRepositoryUpgradable(region, version);
  const surveys = await Promise.all(
    listNodes(region).map(async (node) =>
      parseSurvey(
        await region.hosts.run(node, { argv: ['sh', '-s'], input: formatSurveyScript(['sh']), timeoutMs: 120_000 }),
      ),
    ),
  );
  const [first] = surveys;
  if (
    first?.servers[version] === undefined ||
    surveys.some(({ servers }) => servers[version] !== first.servers[version])
  )
    throw new OperationalError(
      `PostgreSQL ${version} is not installed on all nodes. Install it in addition to the present version. On EL, take PGDG's packages: a change of AppStream's stream would replace the programs of the running servers`,
    );
  const { data, bindir } = findNodeLayout(region.spec, first, version);
  return { data, bindir };
}
