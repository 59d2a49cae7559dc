// A region that an earlier release has built passes the static checks after `cfha upgrade-cfha` alone.
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { isFailedCheck } from '../../../verify/static/checks.ts';
import type { JudgedCheck } from '../../../status/judge/configuration/check.ts';
import { buildCommit } from '../../harness/packages/earlier-build.ts';
import { expectUpgrade } from '../../harness/packages/upgrade.ts';
import { readPlannedGoals } from '../../harness/region/plan.ts';
import { begin, expectBootstrap, untilHealthy, withRegionFile, type Stage } from '../../harness/region/stage.ts';
import { whileUndisturbed } from '../../harness/region/writing.ts';
import { expect } from '../../harness/waiting.ts';

/** Returns a stage on which the administrator has the executable of this commit. */
function useCommit(stage: Stage, commit: string): Stage {
  const cfha = join(stage.region.folder, `cfha-${commit}`);
  copyFileSync(buildCommit(commit), cfha);
  return withRegionFile({ ...stage, cfha }, 'earlier.yaml', stage.region.text);
}

async function expectChecks(stage: Stage, wanted: Readonly<{ failed: string; hasOffers: boolean }>): Promise<void> {
  const { code, stdout, stderr } = await stage.on('admin', [
    stage.cfha,
    'verify',
    stage.region.path,
    '--static',
    '--json',
  ]);
  expect(code === 0 || code === 1, `verify: exit code ${String(code)}\n${stderr}`);
  const broken = (JSON.parse(stdout) as { checks: JudgedCheck[] }).checks.filter(({ verdict }) => verdict === 'broken');
  for (const check of broken) stage.say([`${check.code} (${check.severity})`, ...check.evidence].join('\n  '));
  const failed = broken
    .filter(isFailedCheck)
    .map((check) => check.code)
    .join();
  expect(failed === wanted.failed && (code === 0) === (failed === ''), `exit code ${String(code)}; failed: ${failed}`);
  expect(broken.some((check) => check.code === 'NEWER_DEFAULTS') === wanted.hasOffers, 'NEWER_DEFAULTS is wrong');
}

export async function upgradeFromCommit(given: Stage, commit: string): Promise<void> {
  // Release 0.1.0 knows neither `cluster.failover` nor `agent`.
  const stage = withRegionFile(given, 'earlier.yaml', given.region.text.replaceAll(/^(cluster:|agent:\n).*\n/gm, ''));
  await begin(useCommit(stage, commit), 'bootstrapped', { saves: false });
  await whileUndisturbed(stage, 'upgrade', () => expectUpgrade(stage, 0));
  // Not every release has other defaults than today's for this region. The plan shows whether this one has.
  const offers = await readPlannedGoals(stage);
  const hasOffers = offers.length > 0;
  stage.say(`newer defaults: ${hasOffers ? offers.map(({ id }) => id).join(', ') : 'none'}`);
  await expectChecks(stage, { failed: '', hasOffers });
  await expectBootstrap(stage, 0, '--check');

  await stage.must(stage.nodes[0], ['crm_attribute', '--name=dc-deadtime', '--update=9s']);
  await expectChecks(stage, { failed: 'DRIFT', hasOffers });

  await expectBootstrap(stage, 0, '--restart');
  await untilHealthy(stage, 180);
  await expectChecks(stage, { failed: '', hasOffers: false });
}
