// Runs `cfha verify` on the administrator's host, and parses its report.
import { expect } from '../waiting.ts';
import type { Stage } from './stage.ts';

export type VerifyResult = Readonly<{
  code: number;
  /** Codes of the failed checks. */
  broken: readonly string[];
  drills: readonly Readonly<{ name: string; verdict: string; because: readonly string[] }>[];
  changed: readonly string[] | null;
  said: string;
}>;

type JsonReport = Readonly<{
  checks: readonly Readonly<{ code: string; verdict: string; severity: string }>[];
  drills?: VerifyResult['drills'];
  changed?: readonly string[] | null;
}>;

export async function verify(stage: Stage, ...options: readonly string[]): Promise<VerifyResult> {
  const { code, stdout, stderr } = await stage.on('admin', [
    stage.cfha,
    'verify',
    stage.region.path,
    '--json',
    ...options,
  ]);
  expect(stdout.startsWith('{'), `cfha verify printed no report: exit code ${code}\n${stderr}`);
  const { checks, drills = [], changed = null } = JSON.parse(stdout) as JsonReport;
  const broken = checks.filter(({ verdict, severity }) => verdict === 'broken' && severity !== 'advice');
  return { code, broken: broken.map((one) => one.code), drills, changed, said: stderr };
}

/** Fails unless all checks and drills held and the region is unchanged. */
export function expectPassed({ code, broken, drills, changed, said }: VerifyResult): void {
  const bad = drills.filter(({ verdict }) => verdict === 'broken' || verdict === 'not played');
  expect(bad.length === 0, `drills did not hold: ${JSON.stringify(bad)}\n${said}`);
  expect(broken.length === 0, `checks do not hold: ${broken.join(', ')}`);
  expect(changed === null || changed.length === 0, `the region has changed: ${changed?.join('\n') ?? ''}`);
  expect(code === 0, `exit code ${code}\n${said}`);
}
