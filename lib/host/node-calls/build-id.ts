// Identifies the build of cfha, which both ends of a node call must share.
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { getRawAsset, isSea } from 'node:sea';
import { callBundleName } from './protocol.ts';

/** A cfha that runs from source brings dist/cfha to the nodes, and so has the id of that build. */
export function readBuildId(): string {
  if (isSea()) return hash('sha256', Buffer.from(getRawAsset(callBundleName)));
  const record = readFileSync(new URL('../../../dist/build.json', import.meta.url), 'utf8');
  return (JSON.parse(record) as { bundles: Readonly<Record<string, string>> }).bundles[callBundleName] ?? '';
}
