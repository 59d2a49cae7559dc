// Gives a new cluster some properties before its first start. `pcs cluster setup` leaves no CIB, so Pacemaker would
// make that start with its defaults.
import * as z from 'zod';
import { createFile } from '../../../lib/host/files/disk.ts';
import { getOwnIdentity } from '../../../lib/host/identity.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { runChecked } from '../../../lib/host/processes/checked.ts';
import { recordOf } from '../../../lib/record-schema.ts';

const cibFile = '/var/lib/pacemaker/cib/cib.xml';
const setId = 'cib-bootstrap-options';

/** Returns the output of `cibadmin --empty` with the properties, under the ids that pcs gives them. */
function addProperties(emptyCib: string, properties: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(properties).map(
    ([name, value]) => `<nvpair id="${setId}-${name}" name="${name}" value="${value}"/>`,
  );
  const set = `<cluster_property_set id="${setId}">${pairs.join('')}</cluster_property_set>`;
  return emptyCib.replace('<crm_config/>', `<crm_config>${set}</crm_config>`);
}

/** The call of the user hacluster. An existing CIB stays. Each node's own cibadmin names a schema that the node has. */
export const writeFirstCibCall = defineNodeCall({
  name: 'write-first-cib',
  request: z.object({ properties: recordOf(z.string().regex(/^\w+$/)) }),
  answer: z.void(),
  run: async ({ properties }, { exec }) => {
    const cib = addProperties(await runChecked(exec, ['cibadmin', '--empty']), properties);
    createFile(cibFile, cib, { ...getOwnIdentity(), mode: 0o600 });
  },
});
