// What `cfha remove` must know once the cluster is gone. Every node has this record until the removal has ended.
import * as z from 'zod';

export const removalFile = '/var/lib/cfha/removal.json';

const path = z.string().startsWith('/');

export const removalSchema = z.object({
  format: z.literal(1),
  region: z.string(),
  primary: z.string(),
  version: z.int(),
  port: z.int(),
  data: path,
  bindir: path,
  config: path,
  /** The agent's parameter tmpdir. */
  agentFolder: path,
  /** The name of the instance for Debian's postgresql-common; undefined on other systems. */
  instance: z.string().optional(),
  /** The physical replication slots of the nodes. */
  slots: z.array(z.string()),
  addresses: z.array(z.object({ address: z.string(), prefix: z.string(), device: z.string() })),
});

export type Removal = Readonly<z.infer<typeof removalSchema>>;
