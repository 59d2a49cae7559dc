// Prints the steps of a command that changes a running region: as text, or as one JSON object per line.
import { createReporter } from '../../lib/command/plan.ts';
import type { Output } from '../../lib/host/terminal.ts';
import type { CommandStep } from '../region-command.ts';

export function createStepPrinter(json: boolean, output: Output) {
  const report = createReporter(json, output);
  let waitingFor = '';
  return {
    progress: (says: string): void => report('progress', { says }, says),
    poolers: (says: string): void => report('poolers', { says }, says),
    step: (step: CommandStep): void => {
      if (step.do === 'wait' && step.for === waitingFor) return;
      waitingFor = step.do === 'wait' ? step.for : '';
      if (!json && step.do === 'end' && step.code === 1) output.err(`${formatStep(step)}\n`);
      else report(step.do, { ...step, do: undefined, sets: undefined }, formatStep(step));
    },
  };
}

function formatStep(step: CommandStep): string {
  if (step.do === 'wait') return `waiting until ${step.for} (${step.seconds} s at most)`;
  return step.do === 'run' ? step.says : step.says.join('\n');
}
