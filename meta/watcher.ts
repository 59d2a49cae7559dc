// The names by which the watcher appears in systemd and in Pacemaker.

/** The name of its unit, and the tag of its requests for a fencing. */
export const watcherName = 'cfha-watcher';

/** What a failure means that Pacemaker calls `asyncmon` and "Simulated failure". */
export const reportedFailure = `the postmaster has died (journalctl -u ${watcherName}), or an administrator ran crm_resource --fail`;
