// Gives a new cluster some properties before its first start. `pcs cluster setup` leaves no CIB, so Pacemaker would
// make that start with its defaults.
import * as z from 'zod';
import { createFile } from '../../lib/host/files/disk.ts';
import { getOwnIdentity } from '../../lib/host/identity.ts';
import { defineNodeCall } from '../../lib/host/node-calls/call.ts';
import { runChecked } from '../../lib/host/processes/checked.ts';
import { savedCibFile } from '../../lib/pacemaker/cib/file.ts';
import { formatNvpairs } from '../../lib/pacemaker/cib/nvpairs.ts';
import { recordOf } from '../../lib/record-schema.ts';

const setId = 'cib-bootstrap-options';

/** Returns the output of `cibadmin --empty` with the properties, under the ids that pcs gives them. */
function addProperties(emptyCib: string, properties: Readonly<Record<string, string>>): string {
  const set = `<cluster_property_set id="${setId}">${formatNvpairs(setId, properties)}</cluster_property_set>`;
  return emptyCib.replace('<crm_config/>', `<crm_config>${set}</crm_config>`);
}

/** The call of the user hacluster. An existing CIB stays. Each node's own cibadmin names a schema that the node has. */
export const writeFirstCibCall = defineNodeCall({
  name: 'write-first-cib',
  request: z.object({ properties: recordOf(z.string().regex(/^\w+$/)) }),
  answer: z.void(),
  run: async ({ properties }, { exec }) => {
    const cib = addProperties(await runChecked(exec, ['cibadmin', '--empty']), properties);
    createFile(savedCibFile, cib, { ...getOwnIdentity(), mode: 0o600 });
  },
});
