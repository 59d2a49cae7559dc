// The files by which a node shows that cfha is changing or testing its region.

/** Locked with flock while a command changes the region. The second file names the holder. */
export const regionLockFile = '/run/cfha-region.lock';
export const regionLockHolderFile = '/run/cfha-region.holder';

/** This node's copy of the region's record. Only root can enter this folder. */
export const recordFolder = '/var/lib/cfha/changes';

/** The record of an unfinished update or restore, on one node. */
export const procedureFile = '/var/lib/cfha/procedure.json';

/** Exists while an update has this node out of service, and PostgreSQL could run there. */
export const outOfServiceFile = '/var/lib/cfha/out-of-service';

/** Exists during the drills in a region with a preferred primary. Drills reboot nodes, so a lock would not last. */
export const drillMarkFile = '/var/lib/cfha/drills';
/** The mark of drills that were killed counts for this time. */
export const drillMarkHours = 12;
