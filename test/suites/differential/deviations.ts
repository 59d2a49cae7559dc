// Differences that can show in any scenario. docs/reference/deviations.md lists all, these and those that scenarios
// name.
import type { Deviation } from '../../harness/agent/compare.ts';

export const everywhere: readonly Deviation[] = [
  // Only start prepares files; validation, probes and monitors change nothing.
  { id: 'D01', where: /^(?!start on).* · file [^ /]+\/(data\/postgresql\.conf|tmp owner and mode)$/ },
  // recovery.conf may hold a password.
  { id: 'D02', where: / · file [^ /]+\/tmp\/recovery\.conf owner and mode$/ },
  // From PostgreSQL 16 on, a standby refuses to send its password in clear text.
  { id: 'D65', where: / · file [^ /]+\/tmp\/recovery\.conf$/, addition: ' require_auth=!password' },
  // A server does not need its resource's parameters, and the kernel must not kill it when memory runs out.
  { id: 'D53', where: / · server [^ /]+ inherited$/ },
  { id: 'D54', where: / · server [^ /]+ oom$/ },
  // Whatever postgresql.conf says, commits wait for the standby.
  { id: 'D66', where: / · file [^ /]+\/tmp\/cfpgsql\.conf( owner and mode)?$/ },
  // What lies in the service user's directory is made by that user.
  { id: 'D64', where: / · file [^ /]+\/tmp(\/(PGSQL\.lock|xlog_note\.\d+))? owner and mode$/ },
  // A stop that was interrupted after the server's end is completed when it is called again.
  { id: 'D03', where: /^stop on .* · (file n\d\/tmp\/rep_mode\.conf|attribute \S+ cfpgsql-master-baseline)/ },
  { id: 'D03', where: /^(stop|start) on .* · writes$/, lines: /cfpgsql-master-baseline \(reboot\) deleted$/ },
];
