// Runs `cfha verify` on the administrator's host, and parses its report.
import { expect } from '../waiting.ts';
import type { Stage } from './stage.ts';

export type VerifyResult = Readonly<{
  code: number;
  /** The codes of the findings that fail the command. */
  broken: readonly string[];
  drills: readonly Readonly<{ name: string; verdict: string; because: readonly string[] }>[];
  changed: readonly string[] | null;
  said: string;
}>;

export type ReportedFinding = Readonly<Record<'code' | 'severity' | 'says' | 'todo', string>>;

export type JsonReport = Readonly<{
  conditions: readonly Readonly<{ name: string; state: string; findings: readonly ReportedFinding[] }>[];
  drills?: VerifyResult['drills'];
  changed?: readonly string[] | null;
}>;

/** Returns the findings in the output of `cfha verify --json`. */
export function parseFindings(json: string): readonly ReportedFinding[] {
  return (JSON.parse(json) as JsonReport).conditions.flatMap(({ findings }) => findings);
}

export async function verify(stage: Stage, ...options: readonly string[]): Promise<VerifyResult> {
  const { code, stdout, stderr } = await stage.on('admin', [
    stage.cfha,
    'verify',
    stage.region.path,
    '--json',
    ...options,
  ]);
  expect(stdout.startsWith('{'), `cfha verify printed no report: exit code ${code}\n${stderr}`);
  const { drills = [], changed = null } = JSON.parse(stdout) as JsonReport;
  const broken = parseFindings(stdout).filter(({ severity }) => severity !== 'advice');
  for (const one of broken) stage.say(`${one.code}: ${one.says}`);
  return { code, broken: [...new Set(broken.map((one) => one.code))], drills, changed, said: stderr };
}

/** Fails unless all checks and drills held and the region is unchanged. */
export function expectPassed({ code, broken, drills, changed, said }: VerifyResult): void {
  const bad = drills.filter(({ verdict }) => verdict === 'broken' || verdict === 'not played');
  expect(bad.length === 0, `drills did not hold: ${JSON.stringify(bad)}\n${said}`);
  expect(broken.length === 0, `checks do not hold: ${broken.join(', ')}`);
  expect(changed === null || changed.length === 0, `the region has changed: ${changed?.join('\n') ?? ''}`);
  expect(code === 0, `exit code ${code}\n${said}`);
}
