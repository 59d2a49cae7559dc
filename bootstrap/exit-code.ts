// The exit codes of `cfha bootstrap` and of the commands that share its run.

/**
 * The exit codes. 0 done, 1 failed, 2 invalid region file or failed preflight, 3 differences from the region file
 * remain, 130 interrupted.
 */
export type ExitCode = 0 | 1 | 2 | 3 | 130;
