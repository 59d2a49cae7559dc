// Sorts the results (findings) of bootstrap's preflight checks by their effect on the run, and prints a failed
// preflight.
import { isNote, isPreflightWarningCode, type Message } from '../../region/messages.ts';
import type { BootstrapRunContext, ExitCode } from '../request.ts';

/** The findings of the preflight: those that block the run, the accepted warnings, and the notes. */
export type ClassifiedFindings = {
  readonly blocking: readonly Message[];
  readonly accepted: readonly Message[];
  readonly notes: readonly Message[];
};

/**
 * Sorts the findings. `codes`: the codes that the administrator accepts. An accepted warning does not block, and an
 * accepted note is dropped.
 */
export function classifyFindings(findings: readonly Message[], codes: readonly string[]): ClassifiedFindings {
  const problems = findings.filter((message) => !isNote(message));
  const isAccepted = (message: Message): boolean =>
    (isPreflightWarningCode(message.code) && codes.includes(message.code)) ||
    (message.code === 'SOURCE_DIFFERS' && codes.includes(message.id));
  return {
    blocking: problems.filter((message) => !isAccepted(message)),
    accepted: problems.filter(isAccepted),
    notes: findings.filter((message) => isNote(message) && !codes.includes(message.code)),
  };
}

/**
 * Prints the findings, and what the run has changed before the preflight. Returns exit code 2, or 1 if nodes have
 * changed.
 */
export function reportFailedPreflight(
  {
    request,
    installedPackages,
    changedNodes = false,
  }: Pick<BootstrapRunContext, 'request' | 'changedNodes' | 'installedPackages'>,
  findings: ClassifiedFindings,
): ExitCode {
  const changed = installedPackages ? 'packages were installed, and nothing else was changed' : 'nothing was changed';
  const heading = changedNodes
    ? 'the nodes have changed, but the rest of the file is not applied yet'
    : `the preflight failed; ${changed}`;
  request.printer.messages(`${request.file.name}: ${heading}`, findings.blocking);
  request.printer.notes(findings);
  return changedNodes ? 1 : 2;
}
