// Messages of PostgreSQL's protocol, for servers that a test imitates.
export const int16 = (value: number): Buffer => Buffer.from([(value >> 8) & 0xff, value & 0xff]);
export const int32 = (value: number): Buffer => Buffer.concat([int16(value >> 16), int16(value)]);
export const text = (value: string): Buffer => Buffer.from(`${value}\0`);

export function message(type: string, ...parts: readonly (Buffer | string)[]): Buffer {
  const body = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.concat([Buffer.from(type), int32(body.length + 4), body]);
}

export const ready = message('Z', Buffer.from('I'));
export const welcome = Buffer.concat([message('R', int32(0)), message('K', int32(1), int32(1)), ready]);
