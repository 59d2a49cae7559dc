// The changes that the agent can make, as data. Executing a step needs no further decision, and a step can be repeated
// without harm.
import type { SummarizerStep } from '../lib/postgres/summarizer/rule.ts';
import type { AttributeKey } from '../meta/attributes.ts';

/**
 * Files that the agent writes or removes. standby.signal and postmaster.pid are in the data directory. The file
 * `rejoin` marks an unfinished rewind, and is in the agent's state directory. The others are in tmpdir.
 */
export type AgentFileName =
  | 'recovery.conf'
  | 'rep_mode.conf'
  | 'logical_wait.conf'
  | 'PGSQL.lock'
  | 'rejoin'
  | `xlog_note.${number}`
  | 'standby.signal'
  | 'postmaster.pid';

/** cfha.conf has the region's settings. Bootstrap writes it, beside the configuration file. */
export type IncludedFile = 'cfha.conf' | 'recovery.conf' | 'rep_mode.conf' | 'logical_wait.conf';

/** A setting for the server's command line. `instead`: the place of the overridden value, such as a file and line. */
export type SettingOverride = { readonly name: string; readonly value: string; readonly instead: string };

/** A virtual IP that the agent adds for a few seconds, until Pacemaker has started it. */
export type EarlyAddress = { readonly address: string; readonly device: string };

export type Step =
  /**
   * `must`: the action fails if the attribute cannot be written, because later steps rely on it. Without `must`, a
   * failed write is only logged, and the next monitor tries again. `overlaps`: see `overlapWrites`.
   */
  | {
      readonly do: 'set attribute';
      readonly node: string;
      readonly key: AttributeKey;
      readonly value: string | undefined;
      readonly must?: true;
      readonly overlaps?: true;
    }
  | { readonly do: 'write file'; readonly file: AgentFileName; readonly content: string }
  | { readonly do: 'remove file'; readonly file: AgentFileName }
  | { readonly do: 'include in configuration'; readonly file: IncludedFile }
  /** Adds the lines, and reloads the server only if that has worked. A failure does not fail the action. */
  | { readonly do: 'restore include lines'; readonly files: readonly IncludedFile[]; readonly withoutReload?: true }
  /** Writes the agent's config_file again. A failure does not fail the action. */
  | { readonly do: 'restore config_file' }
  | { readonly do: 'remove from configuration'; readonly file: 'rep_mode.conf' | 'logical_wait.conf' }
  | { readonly do: 'make directories' }
  | {
      readonly do: 'start server';
      /** True if the step ends before the server is ready. The next monitor waits until the server is ready. */
      readonly unattended?: true;
      /** True if the server starts with an empty restore_command, regardless of the configuration files. */
      readonly withoutArchive?: true;
      /** True if the step first queries the primary's timeline history, for restore_command. */
      readonly askingPrimary?: true;
      /** Settings for the server's command line, because the configuration has other values. */
      readonly overrides?: readonly SettingOverride[];
      /**
       * True if the standby follows no primary and no WAL archive, because its data must first be compared with those
       * of the next primary.
       */
      readonly isolated?: true;
    }
  /** Fails the action, and reports from the server's log why the server exited soon after its start. */
  | { readonly do: 'report ended server' }
  /**
   * Appends the WAL of the node `from` to this standby's, whose positions are decimal LSNs. With `must`, the step lasts
   * while WAL arrives, `limitMs` limits each pause, and a failure fails the action.
   */
  | {
      readonly do: 'fetch unsent WAL';
      readonly from: string;
      readonly received: string;
      readonly replayed: string;
      readonly systemId: string;
      readonly limitMs: number;
      readonly must: boolean;
    }
  /** Fetches these slots from the node `from`, and creates those that need no restart. See `Snapshot.slotFetch`. */
  | { readonly do: 'fetch slots'; readonly from: string; readonly names: readonly string[]; readonly limitMs: number }
  /** Writes the other fetched slots into the stopped server's data. Only with `must` does a failure fail the action. */
  | { readonly do: 'install slots'; readonly must: boolean }
  /** Marks these slots as a primary's (`primaryMark`). A failure does not fail the action. */
  | { readonly do: 'mark slots'; readonly names: readonly string[] }
  /** Like `start server`, this step waits only a few seconds. The next snapshots show the rest of a long recovery. */
  | { readonly do: 'promote server' }
  /**
   * Repeats the request to promote, which a restart would lose, and waits briefly. A failure does not fail the action.
   */
  | { readonly do: 'continue promotion' }
  /** Ends the first segment of a new timeline for an archive or a standby. A failure does not fail the action. */
  | { readonly do: 'archive first segment' }
  /**
   * Waits briefly for the recovery of the promoted node. Unlike `wait`, this step prolongs the time limit of the
   * background job.
   */
  | { readonly do: 'await primary' }
  /**
   * Starts a fast shutdown, changes to an immediate shutdown after `fastSeconds`, and sends SIGKILL before the
   * deadline. The step ends when no postmaster runs.
   */
  | { readonly do: 'stop server'; readonly fastSeconds: number }
  /** Kills the processes that have outlived the postmaster. The action fails if one is left at its deadline. */
  | { readonly do: 'kill orphans' }
  /** Does nothing while an include line is missing, or another program writes a file that the server would read. */
  | { readonly do: 'reload server' }
  /** Ends the sessions of all clients, without a session of its own. */
  | { readonly do: 'end sessions' }
  /** Runs a checkpoint if the server answers. The checkpoint's only purpose is to shorten the shutdown that follows. */
  | { readonly do: 'checkpoint' }
  /** Resumes a paused replay. A failure does not prevent the promotion. */
  | { readonly do: 'resume replay' }
  /** Changes postgresql.auto.conf, and reloads the server. A failure does not fail the action. */
  | SummarizerStep
  /** Creates a slot. `reservesWal`: it retains WAL before its first use. A failure does not fail the action. */
  | { readonly do: 'create slot'; readonly name: string; readonly reservesWal?: true }
  /** Sets the option `failover` of a logical slot. A failure does not fail the action. */
  | { readonly do: 'enable slot failover'; readonly name: string }
  /**
   * Drops a slot if no client uses it. `evenActive`: ends the client's session first. A failure does not fail the
   * action.
   */
  | { readonly do: 'drop slot'; readonly name: string; readonly evenActive?: true }
  /** Drops the slot and creates it again. */
  | { readonly do: 'renew slot'; readonly name: string }
  /** Runs crash recovery in single-user mode, and shuts the server down cleanly. */
  | { readonly do: 'recover server' }
  /**
   * Saves the WAL that a rewind or clone would discard, in the folder `folder` of TMPDIR/kept. LSNs have the form that
   * PostgreSQL prints.
   */
  | {
      readonly do: 'preserve diverged WAL';
      readonly folder: string;
      /** The method of the rejoin that follows this step. A rewind needs more WAL than the diverged part. */
      readonly before: 'rewind' | 'clone';
      readonly timeline: number;
      readonly fork: string;
      readonly end: string;
    }
  /** Archives the WAL before the LSN `end` that this node had not archived as the primary, or keeps it for later. */
  | { readonly do: 'keep unarchived WAL'; readonly end: string }
  | { readonly do: 'rewind'; readonly folder: string }
  /**
   * Takes a base backup into a sibling of the data directory. Renames that directory when the backup is complete and
   * flushed with fsync. `bytes`: the approximate size of the backup.
   */
  | {
      readonly do: 'take base backup';
      readonly bytes: number;
      /**
       * The primary's node, and whether an administrator has requested the backup. Both are recorded if the backup
       * fails.
       */
      readonly from?: string;
      readonly byConsent?: true;
    }
  /**
   * Records that an administrator's request for a base backup is used up, so that only a new request allows another
   * attempt.
   */
  | { readonly do: 'end consent' }
  /** Makes the complete base backup the data directory. The old data remain in a sibling directory. */
  | { readonly do: 'put base backup in place' }
  | { readonly do: 'remove old data' }
  /** Runs the action `start` again in a systemd unit, where Pacemaker's time-out does not apply. */
  | { readonly do: 'start rejoin' }
  /** Stops the systemd unit that `start rejoin` has started. */
  | { readonly do: 'end rejoin' }
  /**
   * Refuses new connections to PostgreSQL's port at these addresses, until `open addresses`. A failure does not fail
   * the action.
   */
  | { readonly do: 'close addresses'; readonly addresses: readonly string[] }
  | { readonly do: 'open addresses' }
  /** Adds and announces the address. A failure does not fail the action. */
  | ({ readonly do: 'add early address' } & EarlyAddress)
  | ({ readonly do: 'remove early address' } & EarlyAddress)
  /** Adds a location constraint that keeps the resource off this node until an administrator removes it. */
  | { readonly do: 'ban this node' }
  /** `rereadsCib`: the next snapshot reads the CIB again, because the action waits for attributes of other nodes. */
  | { readonly do: 'wait'; readonly ms: number; readonly rereadsCib?: true };

/**
 * Lets the following steps start while these attributes are written. The next snapshot and the end of the action wait
 * for the writes. A write with `must` never overlaps. So no step can rely on an overlapping write, which might just as
 * well have failed. The following steps must not write the same attributes.
 */
export function overlapWrites(steps: readonly Step[]): readonly Step[] {
  return steps.map((step) => (step.do === 'set attribute' && step.must !== true ? { ...step, overlaps: true } : step));
}

export function isOverlapping(step: Step): boolean {
  return step.do === 'set attribute' && step.overlaps === true;
}

/**
 * Describes a step in one line, for logs and generated pages. File contents are left out, because they may include a
 * password.
 */
export function describeStep(step: Step): string {
  switch (step.do) {
    case 'set attribute':
      return step.value === undefined
        ? `delete ${step.key} of ${step.node}`
        : `set ${step.key} of ${step.node} to ${step.value}`;
    case 'write file':
    case 'remove file':
    case 'include in configuration':
    case 'remove from configuration':
      return `${step.do.replace(' file', '')} ${step.file}`;
    case 'start server':
      return describeServerStart(step);
    case 'stop server':
      return `stop server (fast for ${step.fastSeconds} s)`;
    case 'create slot':
    case 'drop slot':
    case 'renew slot':
    case 'enable slot failover':
      return `${step.do} ${step.name}`;
    case 'preserve diverged WAL':
      return `preserve diverged WAL in kept/${step.folder}`;
    case 'fetch unsent WAL':
    case 'fetch slots':
      return `${step.do} from ${step.from}`;
    case 'wait':
      return `wait ${step.ms} ms`;
    default:
      return step.do;
  }
}

function describeServerStart(step: Extract<Step, { do: 'start server' }>): string {
  const { unattended, withoutArchive, isolated, overrides = [] } = step;
  const names = overrides.length === 0 ? '' : ` with its own ${overrides.map(({ name }) => name).join(', ')}`;
  const marks = [
    ...(unattended === true ? [' (unattended)'] : []),
    ...(withoutArchive === true ? [' (without the archive)'] : []),
    ...(isolated === true ? [' (isolated)'] : []),
  ];
  return `start server${names}${marks.join('')}`;
}
