// Units that start PostgreSQL beside the cluster, under whatever name.
import { findUnitStarters, selectStartersForData } from '../../../../../lib/node/facts/starters.ts';
import { expect } from '../../../../harness/waiting.ts';
import { aNode, facts, findCode } from '../../../../unit/verify/pretend-nodes.ts';
import type { FunctionCase } from '../case.ts';

const data = '/var/lib/postgresql/15/main';
const units: Readonly<Record<string, string>> = {
  'postgresql-15.service': '/usr/pgsql-15/bin/postmaster -D ${PGDATA}',
  'postgresql@15-main.service': '/usr/bin/pg_ctlcluster --skip-systemctl-redirect 15-main start',
  'pg-old.service': `/usr/lib/postgresql/15/bin/pg_ctl start -w -D ${data}`,
};

/** As `systemctl show` prints it. */
const shown = Object.entries(units)
  .map(
    ([id, command]) =>
      `ExecStart={ path=x ; argv[]=${command} ; ignore_errors=no }\nEnvironment=PGDATA=${data}\nId=${id}\n`,
  )
  .join('\n');

export const cases: readonly FunctionCase[] = [
  {
    number: 29,
    kind: 8,
    setup: 'function',
    title: 'units of any name that start PostgreSQL on the data are found by their command',
    play: () => {
      const starters = selectStartersForData(findUnitStarters(shown, []), data);
      const found = findCode('STARTED_ELSEWHERE', facts({ hosts: [aNode('db1', { starters }), aNode('db2')] }));
      const told = found.map(({ says }) => says).join('; ');
      for (const unit of Object.keys(units)) expect(told.includes(unit), `${unit} is not in: ${told}`);
      return Promise.resolve(`cfha verify reports STARTED_ELSEWHERE: ${told}.`);
    },
  },
];
