// Writes a tar archive of texts (POSIX ustar).
// https://pubs.opengroup.org/onlinepubs/9799919799/utilities/pax.html#tag_20_94_13_06
import { posix } from 'node:path';

/** One file in the tar file that `cfha report` writes. */
export type BundleFile = { readonly name: string; readonly text: string };

const blockBytes = 512;

/**
 * Returns the files as a tar archive. Throws if a file's name exceeds 100 bytes, or its directory 155.
 * `time` becomes the modification time of every file.
 */
export function formatTar(files: readonly BundleFile[], time: Date): Buffer {
  const blocks = files.flatMap(({ name, text }) => {
    const content = Buffer.from(text);
    return [formatHeader(name, content.length, time), content, Buffer.alloc(-content.length & (blockBytes - 1))];
  });
  return Buffer.concat([...blocks, Buffer.alloc(2 * blockBytes)]);
}

function formatHeader(path: string, size: number, time: Date): Buffer {
  const header = Buffer.alloc(blockBytes);
  const octal = (value: number, digits: number) => value.toString(8).padStart(digits, '0');
  const write = (text: string, offset: number) => header.write(text, offset);
  const { dir, base } = posix.parse(path);
  if (Buffer.byteLength(base) > 100 || Buffer.byteLength(dir) > 155)
    throw new Error(`${path} is too long for an archive`);
  write(base, 0);
  write(octal(0o600, 7), 100); // mode, owner and group
  write(octal(0, 7), 108);
  write(octal(0, 7), 116);
  write(octal(size, 11), 124);
  write(octal(Math.floor(time.getTime() / 1000), 11), 136);
  write(' '.repeat(8), 148); // the checksum is computed with blanks in its own field
  write('0', 156);
  write('ustar\0' + '00', 257);
  write(dir, 345);
  write(
    `${octal(
      header.reduce((sum, byte) => sum + byte, 0),
      6,
    )}\0 `,
    148,
  );
  return header;
}
