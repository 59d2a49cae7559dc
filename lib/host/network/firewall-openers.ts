// Returns the commands that open a port in a host's own firewall (firewalld, iptables). The commands add one rule and
// change no other.
// https://firewalld.org/documentation/man-pages/firewall-cmd.html, iptables(8)
import type { Argv } from '../processes/exec.ts';

export type FirewallProgram = 'nftables' | 'iptables' | 'firewalld';

export type PortOpening = {
  /** A command that exits with 0 if the port is open. */
  readonly isOpen: Argv;
  /** The commands that open the port, in their order. */
  readonly open: readonly Argv[];
  /** The commands that undo `open`. */
  readonly close: readonly Argv[];
};

/**
 * The comment of the iptables rule. iptables finds an existing rule only with the same comment, so this text must not
 * change.
 */
const ruleComment = 'cfha global';

/**
 * Returns the commands that open a port; undefined for nftables, whose rules are in a file that only an administrator
 * edits.
 */
export function buildPortOpening(opener: FirewallProgram, port: number): PortOpening | undefined {
  switch (opener) {
    case 'nftables':
      return undefined;
    case 'iptables': {
      const rule = [
        'INPUT',
        '-p',
        'tcp',
        '--dport',
        String(port),
        '-m',
        'comment',
        '--comment',
        ruleComment,
        '-j',
        'ACCEPT',
      ];
      return {
        isOpen: ['iptables', '-w', '-C', ...rule],
        open: [['iptables', '-w', '-I', ...rule]],
        close: [['iptables', '-w', '-D', ...rule]],
      };
    }
    case 'firewalld': {
      const add = `--add-port=${String(port)}/tcp`;
      // The first command opens the port now, and the second command keeps it open after a reboot.
      const open: readonly Argv[] = [
        ['firewall-cmd', '-q', add],
        ['firewall-cmd', '-q', '--permanent', add],
      ];
      const remove = `--remove-port=${String(port)}/tcp`;
      const close: readonly Argv[] = [
        ['firewall-cmd', '-q', remove],
        ['firewall-cmd', '-q', '--permanent', remove],
      ];
      return { isOpen: ['firewall-cmd', '-q', '--permanent', `--query-port=${String(port)}/tcp`], open, close };
    }
  }
}
