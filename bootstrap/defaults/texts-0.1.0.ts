// How cfha.conf and the systemd units of release 0.1.0 differ from today's. Bootstrap knows a node's files only by
// their hashes.
export const formerHeader = '# Written by cfha bootstrap: change the region file, not this one.';

const passages: readonly (readonly [today: RegExp, former: string])[] = [
  [
    /^# Written by cfha bootstrap: change postgres\.settings .*/m,
    `${formerHeader} Settings of your own go into postgresql.conf, below the\n# line that includes this file.`,
  ],
  [
    /^# Replication\..*(\n#.*)*/m,
    `# Replication. wal_keep_size: how far a standby may fall behind, or how long be away, without a new copy.
# max_slot_wal_keep_size: how much a replication slot may keep (replication_slot_name) before it is given up: a full disk stops all.
# wal_log_hints: with it (or checksums) a former primary can be rewound instead of copied.`,
  ],
  [
    /^# After a switchover .*(\n#.*)*/m,
    `# After a switchover a standby's connection leads to a server that has given the virtual IP away. It notices when it next
# reports how far it is, by default only after 10 s, and then tries again after 5 s.`,
  ],
  [
    /^# In synchronous mode .*/m,
    '# A standby that does not answer any more is one that commits wait for, in synchronous mode.',
  ],
  [/^# Log files: .*/m, '# Log files: one a weekday, kept for a week.'],
  [/^(# One log file, .*;).*/m, '$1 then the server is told to begin a new one.'],
  [/^(Description=Routes of the region's node,).*/m, '$1 as to the filer of its WAL archive'],
  [/^(Description=cfha wal prune:).*/m, '$1 remove WAL from the archive that nobody needs'],
  [/^(Description=cfha wal prune, .*:).*/m, '$1 the primary removes, a standby says what it needs'],
  // The service that prunes the archive had no sandbox.
  [/^CapabilityBoundingSet=[^]*/m, ''],
  [/^ExecReload=.*\n/m, ''],
];

export function toFormerText(content: string): string {
  return passages.reduce((text, [today, former]) => text.replace(today, former), content);
}
