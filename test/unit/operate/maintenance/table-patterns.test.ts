import { expect, it } from '@jest/globals';
import { maintenanceSchema } from '../../../../lib/jobs/settings.ts';
import { matchesTablePatterns } from '../../../../operate/maintenance/rules/tasks.ts';

it.each(['Order Details', 'aufträge', 'job-queue', 'a$', 'a|b', 'a (old', 'a+', '[a]', '\\w'])(
  'maintenance.tables takes %s literally',
  (name) => {
    const { tables } = maintenanceSchema.parse({ tables: [`${name}*`] });
    expect([name, `${name}_1`, 'a'].map((table) => matchesTablePatterns(table, tables))).toEqual([true, true, false]);
  },
);

it('refuses a table with its schema, which would match nothing', () => {
  expect(() => maintenanceSchema.parse({ tables: ['public.queue'] })).toThrow('without its schema');
});
