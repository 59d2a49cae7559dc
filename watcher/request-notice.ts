// Notices a command's request for fresh measurements in Pacemaker's log, which costs an idle node nothing. A missed
// request is found by the next regular reading of the CIB.
import { watch, type FSWatcher } from 'node:fs';
import { readByteRange, readFileSize } from '../lib/host/files/bounded-read.ts';
import { requestAttribute } from '../status/facts/request.ts';
import { askedAttribute } from '../status/facts/topics/pace.ts';
import { shutdownRequestAttribute } from '../status/facts/topics/shutdown.ts';

/** The attribute manager logs `NAME[node]`, and then the CIB manager `name="NAME"`. */
const marks = [
  `${askedAttribute}[`,
  ...[requestAttribute, shutdownRequestAttribute].flatMap(({ name }) => [`${name}[`, `${name}"`]),
];
const maxReadBytes = 256 * 1024;

export type RequestNotice = Readonly<{
  /** Call this at intervals: the log may not exist yet, or be replaced. */
  renew: () => void;
  end: () => void;
}>;

export function noticeRequests(file: string, onRequest: () => void): RequestNotice {
  let watcher: FSWatcher | undefined;
  let known = 0;
  const end = (): void => {
    watcher?.close();
    watcher = undefined;
  };
  const readNews = (event: string): void => {
    if (event === 'rename') return end();
    const to = readFileSize(file) ?? 0;
    const news = readByteRange(file, { from: Math.max(known > to ? 0 : known, to - maxReadBytes), to });
    known = to;
    if (marks.some((mark) => news?.includes(mark))) onRequest();
  };
  const renew = (): void => {
    const size = watcher === undefined ? readFileSize(file) : undefined;
    if (size === undefined) return;
    known = size;
    watcher = watch(file, { persistent: false }, readNews).on('error', end);
  };
  return { renew, end };
}
