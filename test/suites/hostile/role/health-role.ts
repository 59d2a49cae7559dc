// The role as which `cfha serve` connects. An attacker who controls the service has its rights in the database.
import { query } from '../../../../lib/postgres/client/session.ts';
import { healthRole, healthRoleSql } from '../../../../lib/postgres/server/health-role.ts';
import { notAllowed } from '../../../harness/health/forbidden-statements.ts';
import { expectThat, type Case } from '../server/case.ts';
import { hostileDatabase } from './server.ts';

export const cases: readonly Case[] = [
  {
    name: 'the role of cfha serve is no superuser, and may only read statistics and prove a write',
    run: async () => {
      const { folder, user, end } = await hostileDatabase(healthRoleSql);
      const target = { host: folder, port: 5432, user: healthRole, database: 'postgres', as: user, timeoutMs: 10_000 };
      const execute = (sql: string) => query(target, (rows) => (rows.length === 0 ? sql : undefined));
      try {
        expectThat('rows' in ((await execute('select 1'))[0] ?? {}), `${healthRole} cannot connect`);
        for (const sql of notAllowed) expectThat('failure' in ((await execute(sql))[0] ?? {}), `it may: ${sql}`);
      } finally {
        end();
      }
    },
  },
];
