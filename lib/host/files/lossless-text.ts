// Converts between bytes and text without a loss, so that an edit keeps the other bytes of a file in any encoding. A
// byte that is not UTF-8 becomes one of the unpaired surrogates U+DC80 to U+DCFF, which no valid text has.
// https://peps.python.org/pep-0383/
import { isUtf8 } from 'node:buffer';

const surrogateHighByte = 0xdc;

/** Returns a text from which `encodeLosslessly` restores exactly these bytes. */
export function decodeLosslessly(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString('utf8');
  return bytes.toString('latin1').replaceAll(/[\x80-\xff]+/g, (run) => decodeRun(Buffer.from(run, 'latin1')));
}

function decodeRun(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString('utf8');
  const units = Buffer.alloc(2 * bytes.length, surrogateHighByte);
  bytes.forEach((byte, index) => units.writeUInt8(byte, 2 * index));
  return units.toString('utf16le');
}

/** Returns a text as UTF-8, with the original bytes where `decodeLosslessly` has found another encoding. */
export function encodeLosslessly(text: string): Buffer {
  const parts = text.split(/([\udc80-\udcff]{1,4096})/u);
  // The encoding latin1 writes the low byte of each surrogate.
  return Buffer.concat(parts.map((part, index) => Buffer.from(part, index % 2 === 0 ? 'utf8' : 'latin1')));
}
