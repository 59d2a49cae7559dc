// Parses the messages in which a region sends a transaction. The format is that of the plugin pgoutput, protocol
// version 1.
// https://www.postgresql.org/docs/current/protocol-logicalrep-message-formats.html

/**
 * A pgoutput message. `content`: the bytes in hexadecimal; the first byte is the type, also given as `kind`. A long row
 * may be truncated.
 */
export type Message = { readonly kind: string; readonly content: string };

export type RowChange = {
  readonly table: string;
  readonly kind: 'insert' | 'update' | 'delete' | 'truncate';
  /** The value of the column `id`; undefined if the message does not contain the whole value. */
  readonly id: string | undefined;
};

type Relation = { readonly name: string; readonly columns: readonly string[] };

const rowKinds = { I: 'insert', U: 'update', D: 'delete' } as const;

/** Returns the row changes in the messages, in order. Messages about data types and replication origins are ignored. */
export function parseRowChanges(messages: readonly Message[]): readonly RowChange[] {
  const relations = new Map<number, Relation>();
  return messages.flatMap(({ kind, content }): readonly RowChange[] => {
    const reader = new MessageReader(content);
    if (kind === 'R') relations.set(reader.readInteger(4), readRelation(reader));
    if (kind === 'T') return readTruncateMessage(reader, relations);
    if (kind !== 'I' && kind !== 'U' && kind !== 'D') return [];
    const relation = relations.get(reader.readInteger(4));
    return [{ table: relation?.name ?? 'unknown', kind: rowKinds[kind], id: readId(reader, relation) }];
  });
}

function readRelation(reader: MessageReader): Relation {
  reader.readText(); // the schema: always `public`
  const name = reader.readText();
  reader.readInteger(1); // the replica identity
  const columns = Array.from({ length: reader.readInteger(2) }, () => {
    reader.readInteger(1);
    const column = reader.readText();
    reader.readInteger(8); // the type and its modifier
    return column;
  });
  return { name, columns };
}

function readTruncateMessage(reader: MessageReader, relations: ReadonlyMap<number, Relation>): readonly RowChange[] {
  reader.readInteger(5); // the number of tables and the options
  const changes: RowChange[] = [];
  while (!reader.isAtEnd())
    changes.push({ table: relations.get(reader.readInteger(4))?.name ?? 'unknown', kind: 'truncate', id: undefined });
  return changes;
}

/** Returns the ID from the first tuple of a change. That tuple is the new row, or the key of the old row. */
function readId(reader: MessageReader, relation: Relation | undefined): string | undefined {
  reader.readInteger(1);
  const count = reader.readInteger(2);
  for (const column of relation?.columns.slice(0, count) ?? []) {
    const isText = reader.readInteger(1) === 't'.charCodeAt(0);
    const length = isText ? reader.readInteger(4) : 0;
    const value = reader.readBytes(length);
    if (column === 'id') return value !== '' && value.length === length ? value : undefined;
  }
  return undefined;
}

/** Reads the fields of a message in order. A field beyond the end of a truncated message is read as 0 or ''. */
class MessageReader {
  private readonly bytes: Buffer;
  private position = 1;
  constructor(content: string) {
    this.bytes = Buffer.from(content, 'hex');
  }

  isAtEnd(): boolean {
    return this.position >= this.bytes.length;
  }

  readInteger(length: number): number {
    return this.take(length).reduce((value, byte) => value * 256 + byte, 0);
  }

  readBytes(length: number): string {
    return this.take(length).toString('utf8');
  }

  /** Reads a text that ends with a zero byte. */
  readText(): string {
    const end = this.bytes.indexOf(0, this.position);
    const text = this.readBytes((end === -1 ? this.bytes.length : end) - this.position);
    this.position += 1;
    return text;
  }

  private take(length: number): Buffer {
    const taken = this.bytes.subarray(this.position, this.position + length);
    this.position += length;
    return taken;
  }
}
