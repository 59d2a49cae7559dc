// The part of the probe script that tests `postgres.source.upgrade`. obstacle.ts does the same for a node call.
import { formatCommandLine } from '../../../../lib/host/processes/shell.ts';
import type { RegionContext } from '../../../context.ts';
import { checkUpgradeArgv } from '../upgrade.ts';
import { checkUpgradableProgram, runningCode } from './copy.ts';
import { confineToDataArgv, listOldDataWords } from './old-data.ts';

/**
 * Returns the lines that print why the data cannot be upgraded. While the old server runs, they add the verdict of
 * `pg_upgrade --check`, so that an administrator learns it before the downtime.
 */
export function formatUpgradeProbe({ spec, layout }: Pick<RegionContext, 'spec' | 'layout'>): string {
  const source = spec.postgres.source?.upgrade;
  if (source === undefined) return '';
  const { bindir, building, version } = layout;
  const words = [...listOldDataWords(source, bindir), building, String(version)];
  const check = confineToDataArgv('read', checkUpgradeArgv(source, { bindir, settings: source.settings }, 'running'));
  return `# shellcheck disable=SC1003
as_user "$user" ${formatCommandLine(['sh', '-euc', checkUpgradableProgram, 'upgradable', ...words])} 2>"$errors"
code=$?
# shellcheck disable=SC1003
case $code in
0) ;;
${runningCode}) echo "source $(tail -n 1 "$errors"). $(${formatCommandLine(check)} 2>&1 </dev/null | tr '\\n' ' ' | head -c 1000)" ;;
*) echo "source $(tail -n 1 "$errors" | head -c 1000)" ;;
esac
`;
}
