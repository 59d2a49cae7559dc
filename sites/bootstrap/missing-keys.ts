// Gives the keys that a sites file leaves out their values: the safe ones for a new pair, and its own for a running one.
import { reportKeptValue } from '../../bootstrap/missing-keys.ts';
import { addSafeDefaults, setValue, type SafeDefault } from '../../lib/config-file/missing-keys.ts';
import { findValueAt, type Problem } from '../../lib/config-file/yaml-file.ts';
import type { Hosts } from '../../lib/host/hosts.ts';
import { issuedCertificates, sourceDefaults } from '../../region/file/safe-defaults.ts';
import { usesTls } from '../../region/file/schema.ts';
import type { Message } from '../../region/messages.ts';
import { parsePairSpec } from '../config/pair-file.ts';
import type { PairSpec } from '../config/schema.ts';
import { configFile, siteNames } from '../config/site-name.ts';
import { replaceSitesContent, type SitesFile } from './sites-file.ts';

const automaticPath = ['failover', 'automatic'];
const hasWitnesses = (file: unknown): boolean => findValueAt(file, ['witnesses']) !== undefined;
const hasOwnCertificates = (file: unknown): boolean =>
  siteNames.some((site) => findValueAt(file, [site, 'tls']) !== undefined);

/** Where failed checks alone promote a site, a short time would turn each hiccup of the link into two primaries. */
const canCheckOften = (file: unknown): boolean => hasWitnesses(file) || findValueAt(file, automaticPath) === false;

const safeDefaults: readonly SafeDefault<PairSpec>[] = [
  {
    path: automaticPath,
    forNew: (file) => (hasWitnesses(file) ? undefined : false),
    today: ({ failover }, file) => (hasWitnesses(file) ? undefined : (failover.automatic ?? true)),
  },
  {
    path: ['failover', 'failures'],
    forNew: (file) => (canCheckOften(file) ? 4 : 2),
    today: ({ failover }) => failover.failures,
  },
  {
    path: ['failover', 'interval'],
    forNew: (file) => (canCheckOften(file) ? 2 : 60),
    today: ({ failover }) => failover.interval,
  },
  {
    path: ['tls'],
    forNew: (file) => (hasOwnCertificates(file) ? undefined : issuedCertificates),
    today: ({ database }, file) => {
      if (hasOwnCertificates(file)) return undefined;
      return database.ca === undefined ? 'none' : issuedCertificates;
    },
  },
  ...sourceDefaults,
];

/** A site that does not answer fails the survey afterwards. */
async function readInstalledConfigs({ spec }: SitesFile, hosts: Hosts): Promise<readonly PairSpec[]> {
  const answers = await Promise.all(
    spec.nodes.map(({ name }) => hosts.run(name, { argv: ['cat', configFile], timeoutMs: 60_000 })),
  );
  return answers.map(({ stdout }) => parsePairSpec(stdout)).flatMap((one) => ('spec' in one ? one.spec : []));
}

/** `unwritten`: what the file must say before a command may change the pair by it. */
type SettledSitesFile = Readonly<{ file: SitesFile; unwritten: readonly Message[] }>;

export async function settleSitesFile(
  given: SitesFile,
  hosts: Hosts,
): Promise<SettledSitesFile | { problems: readonly Problem[] }> {
  const installed = await readInstalledConfigs(given, hosts);
  const [running] = installed;
  const { content, kept } = addSafeDefaults(safeDefaults, given.content, running);
  // A global.yaml without the key means true. Writing that would count as a difference.
  const isImplied =
    running !== undefined && (running.failover.automatic ?? findValueAt(given.content, automaticPath)) === undefined;
  const file = replaceSitesContent(
    given,
    isImplied ? setValue(content, { path: automaticPath, value: undefined }) : content,
  );
  if ('problems' in file) return file;
  const gainsTls = usesTls(file.spec) && installed.some(({ database }) => database.ca === undefined);
  return { file: { ...file, gainsTls }, unwritten: kept.map(reportKeptValue) };
}
