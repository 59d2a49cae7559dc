// Checks of access to the server: its files must load, passwords must use SCRAM, the health endpoint must not
// connect as a superuser, and the poolers must obey a pause.
import { getOwn } from '../../../lib/own-property.ts';
import { parameters } from '../../../meta/parameters.ts';
import type { RegionCheck, ServerFacts } from '../facts.ts';
import { passCheck, createUnknownVerdict, failIfProblems } from '../../../status/judge/configuration/check.ts';
import { listNodesWithServer } from './each-server.ts';

const authMethodRisks: Readonly<Record<string, string>> = {
  md5: 'accepts md5, whose hash can be cracked',
  password: 'makes clients send the password in clear text',
  trust: 'admits other hosts without a password',
};

/** Returns the roles and the lines of pg_hba.conf that are weaker than SCRAM, each with its risk. */
function describeWeakPasswords({ roles, lines }: ServerFacts['passwords']): readonly string[] {
  return [
    ...(roles.length === 0 ? [] : [`roles with an md5 hash, which cannot log in with SCRAM: ${roles.join(', ')}`]),
    ...lines.map(({ line, method }) => `${line} ${getOwn(authMethodRisks, method) ?? `has the method ${method}`}`),
  ];
}

export const accessChecks: readonly RegionCheck[] = [
  {
    code: 'CONFIGURATION_LOADS',
    severity: 'critical',
    asks: 'nodes',
    says: 'PostgreSQL accepts postgresql.conf, pg_hba.conf and their included files on every node',
    source: 'a running server ignores a file with an error, but its next start fails',
    judge: ({ nodes }) => {
      const list = (state: 'refused' | 'untested') =>
        nodes.flatMap(({ node, configuration }) =>
          configuration?.state === state ? `${node}: ${configuration.because}` : [],
        );
      const isAccepted = nodes.every(({ configuration }) => configuration?.state === 'accepted');
      if (!isAccepted && list('refused').length === 0)
        return createUnknownVerdict(`not tested: ${list('untested').join('; ')}`);
      return failIfProblems(list('refused'), 'a trial start has loaded the files');
    },
    remedy: 'correct the named file before the server stops, then select pg_reload_conf()',
  },
  {
    code: 'PASSWORD_METHODS',
    severity: 'warning',
    asks: 'nodes',
    says: 'every role with a password has a SCRAM verifier, and no line of pg_hba.conf for other hosts uses the method md5, password or trust',
    source: 'docs/decisions/0020-passwords.md',
    judge: ({ nodes }) => {
      const served = listNodesWithServer(nodes);
      if (served.length === 0) return createUnknownVerdict('no PostgreSQL server answers');
      const weaknesses = served.flatMap(({ node, server }) =>
        describeWeakPasswords(server.passwords).map((text) => `${node}: ${text}`),
      );
      return failIfProblems(weaknesses, 'only SCRAM is in use');
    },
    remedy:
      "on the primary: alter system set password_encryption = 'scram-sha-256'; select pg_reload_conf(); then \\password ROLE for each role. Then, on every node, change the method of each listed line to scram-sha-256, and run pg_reload_conf() there",
  },
  {
    code: 'HEALTH_ROLE',
    severity: 'advice',
    asks: 'nodes',
    says: 'cfha serve, which other hosts can reach, does not run as the service user, who is a PostgreSQL superuser',
    source: 'docs/operate/health.md, "The unit"',
    judge: ({ nodes, cib }) => {
      const units = nodes.filter(({ healthUser }) => healthUser !== undefined);
      if (units.length === 0) return passCheck('cfha-serve.service is not enabled on any node');
      const owner = cib.postgres.attributes['pgdba'] ?? parameters.pgdba.default;
      const owners = units.filter(({ healthUser }) => healthUser === owner);
      return failIfProblems(
        owners.map(({ node }) => `${node}: cfha-serve.service runs as ${owner}, a superuser`),
        ...units.map(({ node, healthUser }) => `${node}: ${healthUser ?? ''}`),
      );
    },
    remedy:
      'run cfha apply REGION, which creates the endpoint’s role and its line in pg_hba.conf; then run cfha serve --install on the node, with the options that cfha-serve.service has now',
  },
  {
    code: 'POOLERS',
    severity: 'warning',
    asks: 'nodes',
    says: 'every node can pause the poolers of the region file',
    source: 'a switchover, restart or update is refused if a pooler cannot be paused',
    judge: ({ nodes }) => {
      if (nodes.length === 0) return createUnknownVerdict('no node answers');
      if (nodes.every(({ poolerObstacles }) => poolerObstacles === undefined))
        return passCheck('no node has a list of poolers');
      return failIfProblems(
        nodes.flatMap(({ node, poolerObstacles = ['it has no list of poolers'] }) =>
          poolerObstacles.map((one) => `${node}: ${one}`),
        ),
        'the poolers admit cfha as an administrator',
      );
    },
    remedy:
      'start PgBouncer with the file of cfha lb pgbouncer, and run cfha apply REGION. End a forgotten pause with cfha switchover --resume-poolers',
  },
];
