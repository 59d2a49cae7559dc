// The problem codes of a pair: two sites that fail over to each other without Pacemaker. Each code has a meaning and a remedy.
// `cfha sites status` and the HTTP health endpoint of a site report these problems. A site may accept clients only while it holds a lease,
// which third hosts (witnesses) grant for a limited time.

export const siteProblems = {
  GATE_CLOSED: [
    'a site runs a primary, but its packet filter (gate) is closed, so clients cannot reach that server',
    'Run `cfha sites status` on that site, which names the cause. Either the site lacks the lease (the right to accept clients), or the other site has acquired a newer lease, or `cfha sites watch` has stopped.',
  ],
  PORT_UNREACHABLE: [
    'the packet filter (gate) of a site admits clients, but no witness reaches the port of PostgreSQL',
    'Look for another firewall on that site, or between the site and its clients. See [the gate](sites/sites.md#the-gate).',
  ],
  OTHER_SITE_SILENT: [
    'a site gets no answer from PostgreSQL on the other site',
    'Run `cfha sites status` on both sites. Repair the link between the sites, or run `cfha sites rejoin` on a site that has come back. A rejoin discards the commits that only that site has: [keep them](sites/sites-loss.md) first.',
  ],
  WATCH_STOPPED: [
    'the service cfha-global-watch does not run on a site, so that site neither takes over nor renews its right to accept clients (lease)',
    'Run `systemctl start cfha-global-watch` on that site. `journalctl -u cfha-global-watch` shows why the service has stopped.',
  ],
  VOTERS_TOO_FEW: [
    'a site cannot take over, because the service that votes on a takeover does not answer on that site, or answers on too few witnesses',
    'Run `systemctl status cfha-global-keeper` on that site and on the witnesses. Check that the site reaches `witnesses.port`.',
  ],
  WITNESS_SILENT: [
    'a witness does not answer a site, so the pair tolerates fewer failures',
    'Run `systemctl status cfha-global-keeper` on that witness. Check that the site reaches `witnesses.port` there.',
  ],
  VOTER_CANNOT_RECORD: [
    'the voting service of a site or a witness answers, but cannot write to its disk, so it would not vote for a takeover',
    'Free space in `/var/lib/cfha` on that host, or repair its file system. `journalctl -u cfha-global-keeper` there names the error.',
  ],
  GATE_UNUSABLE: [
    'a site could not admit its clients after a takeover, because nft or the service cfha-global-guard does not work there',
    'Run `cfha sites status` on that site, which names the cause. `cfha sites install` restores the service.',
  ],
  SITE_PAUSED: [
    'a site is paused, so it neither takes over nor repairs its server',
    'When the work is done, run `cfha resume` with the sites file.',
  ],
  LOSS_ABOVE_LIMIT: [
    'the standby site would not take over, because it may lack more commits than `failover.max_loss` or `failover.max_loss_mb` allows',
    'Repair the link between the sites, or reduce the writes. See [the limit](sites/sites-loss.md).',
  ],
  FAILBACK_PENDING: [
    'the second site is the primary, and without `failover.rejoin` the first site is never promoted automatically',
    'Run `cfha sites rejoin`, then `cfha sites switchover`, on the first site. A rejoin discards the commits that only that site has: [keep them](sites/sites-loss.md) first.',
  ],
  SITE_ARCHIVE: [
    'the WAL archive of a site, or its copy on the other site, needs repair',
    'Run `cfha sites archive` on that site, which names the repair. After the repair, run the command again to clear this problem.',
  ],
  SITE_STATUS_MISSING: [
    'the HTTP health endpoint of a site gets no status of the pair',
    'Run `systemctl status cfha-site-status` and `cfha sites status` on that site.',
  ],
} as const satisfies Readonly<Record<string, readonly [text: string, remedy: string]>>;

export type SiteProblemCode = keyof typeof siteProblems;

/** A problem that a site has found, with its exact remedy. `node`: the host name of that site. */
export type SiteProblem = {
  readonly code: string;
  readonly node: string;
  readonly says: string;
  readonly todo: string;
};
