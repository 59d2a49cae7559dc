import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import type { Exec } from '../../../../lib/host/processes/exec.ts';
import { createLocalSource } from '../../../../status/present/watch/sources.ts';

// In maintenance mode and without the service user, the status connects to no server.
const maintenance =
  '<cluster_property_set id="x"><nvpair id="m" name="maintenance-mode" value="true"/></cluster_property_set>';
const cib = readFileSync(join(import.meta.dirname, '../../../recordings/cibadmin/2.1.5/region.xml'), 'utf8')
  .replace('</crm_config>', `${maintenance}$&`)
  .replace(/<nvpair [^>]*name="pgdata"/, '<nvpair id="u" name="pgdba" value="no-such-user"/>$&')
  .replace(
    /<transient_attributes id="1">\s*<instance_attributes [^>]*>/,
    '$&<nvpair id="r" name="cfha-reports" value="ARCHIVE_FAILING"/>',
  );

const outputs: Readonly<Record<string, string>> = { cibadmin: cib, crm_node: 'db2\n' };
const onSecondNode: Exec = ({ argv: [program] }) =>
  Promise.resolve({ code: program in outputs ? 0 : 2, stdout: outputs[program] ?? '', stderr: '' });

it('the watch shows the problems that another node reports', async () => {
  const warning = expect.objectContaining({ code: 'NODE_REPORTS', says: 'db1 reports ARCHIVE_FAILING' });
  expect(await createLocalSource(undefined, onSecondNode).read()).toMatchObject({
    report: { warnings: expect.arrayContaining([warning]) },
  });
});
