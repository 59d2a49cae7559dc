// Removes channel binding from the SASL mechanisms that a server offers. Channel binding proves that both ends use the
// same TLS connection, so it cannot succeed through the proxy of relay.ts.
// https://www.postgresql.org/docs/current/sasl-authentication.html

const channelBindingMechanism = 'SCRAM-SHA-256-PLUS';
const requestType = 'R'.charCodeAt(0);
const saslRequest = 10;

/**
 * Receives a server's data in parts, and returns complete messages without channel binding. Each connection needs its
 * own filter.
 */
export class ChannelBindingFilter {
  #rest = Buffer.alloc(0);

  /** Adds received data, and returns the messages that are complete. */
  take(data: Uint8Array): Buffer {
    this.#rest = Buffer.concat([this.#rest, data]);
    const whole: Buffer[] = [];
    for (let end = this.#end(); end !== undefined; end = this.#end()) {
      whole.push(removeChannelBinding(this.#rest.subarray(0, end)));
      this.#rest = Buffer.from(this.#rest.subarray(end));
    }
    return Buffer.concat(whole);
  }

  /** Returns the received part of an incomplete message. */
  remainder(): Buffer {
    return this.#rest;
  }

  #end(): number | undefined {
    if (this.#rest.length < 5) return undefined;
    const end = 1 + Math.max(4, this.#rest.readInt32BE(1));
    return this.#rest.length < end ? undefined : end;
  }
}

/**
 * Removes channel binding from one message. If the server offers nothing else, the message does not change, because
 * libpq then reports a clear error.
 */
function removeChannelBinding(message: Buffer): Buffer {
  if (message[0] !== requestType || message.length < 9 || message.readInt32BE(5) !== saslRequest) return message;
  const mechanisms = message
    .toString('latin1', 9)
    .split('\0')
    .filter((name) => name !== '');
  const left = mechanisms.filter((name) => name !== channelBindingMechanism);
  if (left.length === 0 || left.length === mechanisms.length) return message;
  const list = Buffer.from(`${left.join('\0')}\0\0`, 'latin1');
  const header = Buffer.from(message.subarray(0, 9));
  header.writeInt32BE(8 + list.length, 1);
  return Buffer.concat([header, list]);
}
