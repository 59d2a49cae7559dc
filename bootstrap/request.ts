// The options of one run of `cfha bootstrap`, and the state that its preflight and its goals share.
import type { Log } from '../lib/host/log.ts';
import type { Adoption, RegionContext, CfhaExecutable } from './context.ts';
import type { Hosts } from './hosts/connections.ts';
import type { Printer } from './apply/printer.ts';
import type { RegionFile } from './region-file/region-file.ts';
import type { SideEffects } from './apply/goal-loop.ts';

export type BootstrapRequest = {
  /** The region file: its name for messages, its text, and the directory to which its paths are relative. */
  readonly file: { readonly name: string; readonly text: string; readonly folder: string };
  /** `check` prints the drift. `plan` prints the drift and the commands that would correct it. Both change nothing. */
  readonly mode: 'apply' | 'plan' | 'check';
  /** Whether bootstrap may restart PostgreSQL and the virtual IP, which interrupts clients (--restart). */
  readonly mayRestart: boolean;
  /** Whether bootstrap may restart the standbys and switch over, for settings that need a restart (--switchover). */
  readonly switchover: boolean;
  /** Whether bootstrap removes the settings and lines of pg_hba.conf that an administrator has added. */
  readonly removeForeign: boolean;
  /** Whether the run adopts a running cluster, or releases it (`cfha adopt`); undefined for `cfha bootstrap`. */
  readonly adoption: Adoption | undefined;
  /** The node whose machine is new (--replace). */
  readonly replaced: string | undefined;
  /** Who runs this bootstrap. A second run prints this text in the message HOST_LOCKED. */
  readonly administrator: string;
  /** Codes of the preflight warnings that the administrator accepts. */
  readonly acceptedCodes: readonly string[];
  readonly executable: CfhaExecutable | undefined;
  readonly arch: string;
  readonly logFile: string | undefined;
  readonly printer: Printer;
  readonly shouldStop: () => boolean;
};

export type BootstrapRunContext = {
  readonly request: BootstrapRequest;
  readonly locateKey: RegionFile['locateKey'];
  readonly certificates: RegionFile['certificates'];
  readonly context: RegionContext;
  readonly hosts: Hosts;
  readonly world: SideEffects;
  readonly log: Log;
};
