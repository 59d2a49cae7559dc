// Names the program that will read a generated file, and that tests it first (reader-test.ts).

/** A generated file. */
export type SystemFile = Readonly<{ path: string; text: string }>;

export const readerNames = [
  'systemd',
  'logrotate',
  'nft',
  'iptables',
  'ip6tables',
  'firewalld',
  'haproxy',
  'keepalived',
  'none',
] as const;

export type ReaderInput = SystemFile & Readonly<{ reader: (typeof readerNames)[number] }>;

/** Returns the file with the reader of its directory. */
export function withReader({ path, text }: SystemFile): ReaderInput {
  if (path.startsWith('/etc/systemd/system/')) return { path, text, reader: 'systemd' };
  return { path, text, reader: path.startsWith('/etc/logrotate.d/') ? 'logrotate' : 'none' };
}
