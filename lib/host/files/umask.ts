// Creates files with a known umask. The process keeps its own one, which protects the reports and backups that it
// writes.

/** Calls the synchronous function `work` with this umask. */
export function withUmask<T>(mask: number, work: () => T): T {
  const before = process.umask(mask);
  try {
    return work();
  } finally {
    process.umask(before);
  }
}

/** From here on, the files that this process and its programs create are closed to other users. */
export function keepFilesPrivate(): void {
  process.umask(0o077);
}
