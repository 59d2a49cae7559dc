// The names by which the watcher appears in systemd and in Pacemaker.

/** The name of its unit, and the tag of its requests for a fencing. */
export const watcherName = 'cfha-watcher';

/** What a failure means that Pacemaker calls `asyncmon` and "Simulated failure". */
export const reportedFailure = `the postmaster has died (journalctl -u ${watcherName}), or an administrator ran crm_resource --fail`;

/** The RuntimeDirectory of its unit, which only root may enter. */
export const watcherDirectory = `/run/${watcherName}`;

/** The files through which the launcher passes a monitor to the watcher. docs/decisions/0030. */
export type MonitorChannel = {
  /** A pipe with one line for each monitor: a ticket that starts with the launcher's pid. */
  readonly requests: string;
  /** A pipe with one line for each request: the ticket, and an exit code or the word `agent`. */
  readonly replies: string;
  /** A link to /proc/PID/exe of the watcher, which shows that the watcher runs, and in which version. */
  readonly program: string;
};

export function locateMonitorChannel(directory: string, resource: string): MonitorChannel {
  const path = `${directory}/${resource}`;
  return { requests: `${path}.requests`, replies: `${path}.replies`, program: `${path}.program` };
}

/** The launcher waits this long for a reply, and then starts the agent. */
export const answerSeconds = 1;
