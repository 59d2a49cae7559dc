// Builds the commands that act on PostgreSQL's clone resource. crm_resource(8).
import type { Argv } from '../host/processes/exec.ts';
import type { View } from './cib/region-view.ts';

/** Returns a `crm_resource` command for Pacemaker's clone resource of PostgreSQL. */
export const cloneResourceArgv = ({ clone }: View, ...options: readonly string[]): Argv => [
  'crm_resource',
  `--resource=${clone}`,
  ...options,
];

export const disableCloneArgv = (view: View): Argv =>
  cloneResourceArgv(view, '--meta', '--set-parameter=target-role', '--parameter-value=Stopped');

export const enableCloneArgv = (view: View): Argv =>
  cloneResourceArgv(view, '--meta', '--delete-parameter=target-role');
