// The format of witness.json, a witness's only configuration: its address, its secret key, and the addresses of the
// sites. The file has nothing else from global.yaml.
import * as z from 'zod';
import { ipv4Address } from '../../lib/config-file/network-values.ts';
import { parseJson } from '../../lib/json.ts';
import type { PairSpec } from '../config/schema.ts';
import { hasRegion, listNodeAddresses } from '../config/site-hosts.ts';
import { calculateLeaseMs } from '../lease/majority.ts';
import { createWitnessSecret, parseWitnessAddress } from '../lease/voter-keys.ts';

const portSchema = z.number().int().min(1024).max(65535);
const witnessSchema = z
  .object({
    address: ipv4Address,
    port: portSchema,
    first: ipv4Address,
    second: ipv4Address,
    /** The addresses of the nodes of sites that are regions. */
    nodes: z.array(ipv4Address).max(64).optional(),
    postgres_port: portSchema,
    /**
     * A newly installed witness grants no vote for this time, because a lease from an earlier witness on this address
     * may still run. Afterwards each request states the duration of its lease.
     */
    lease_ms: z.number().int().min(3000).max(30_000),
    secret: z.string(),
  })
  .refine(({ address, secret }) => parseWitnessAddress(secret) === address)
  .refine(({ address, first, second }) => address !== first && address !== second);

export type WitnessSpec = z.infer<typeof witnessSchema>;

/**
 * Returns the settings of one witness; undefined if the pair has no such witness. `secret`: the secret that both sites
 * share.
 */
export function buildWitnessSpec(spec: PairSpec, secret: string, address: string): WitnessSpec | undefined {
  const { first, second, postgres, failover, witnesses } = spec;
  if (witnesses?.hosts.includes(address) !== true) return undefined;
  return {
    address,
    port: witnesses.port,
    first: first.address,
    second: second.address,
    postgres_port: postgres.port,
    ...(hasRegion(spec) ? { nodes: [...listNodeAddresses(spec)] } : {}),
    lease_ms: calculateLeaseMs(failover),
    secret: createWitnessSecret(secret, address),
  };
}

export const formatWitnessFile = (witness: WitnessSpec): string => `${JSON.stringify(witness, undefined, 2)}\n`;

/**
 * Returns the settings in a witness's file; undefined if the text is invalid. No detail is returned, because the text
 * contains a secret key.
 */
export function parseWitnessFile(text: string | undefined): WitnessSpec | undefined {
  return witnessSchema.safeParse(parseJson(text)).data;
}
