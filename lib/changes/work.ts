// A change as a status shows it, while it runs or is unfinished. Pure.
import type * as z from 'zod';
import { formatCommandLine } from '../host/processes/shell.ts';
import { entrySchema, type ChangeStep } from './entry.ts';

export const workSchema = entrySchema.pick({
  id: true,
  sequence: true,
  command: true,
  args: true,
  by: true,
  from: true,
  pid: true,
  isExclusive: true,
  beganMs: true,
  writtenMs: true,
  summary: true,
  step: true,
  outcome: true,
});

export type Work = Readonly<z.infer<typeof workSchema>>;

export const formatCall = ({ command, args }: Work): string => `${command} ${formatCommandLine(args)}`.trim();

export const describeOwner = ({ by, from }: Work): string => (from === undefined ? by : `${by} (ssh from ${from})`);

export function describeStep({ says, n, of }: ChangeStep): string {
  return n === undefined || of === undefined ? `the step "${says}"` : `step ${n} of ${of}, "${says}"`;
}

export const formatWorkTime = (ms: number): string =>
  `${new Date(ms).toISOString().slice(0, 19).replace('T', ' ')} UTC`;

export function describeRunning(work: Work): string {
  const { command, pid, step, summary, writtenMs } = work;
  const stage = summary === undefined ? 'before its first change, perhaps at a question' : 'at work';
  return `${command} by ${describeOwner(work)}, process ${pid}: ${step === undefined ? stage : `at ${describeStep(step)}`} since ${formatWorkTime(writtenMs)}`;
}
