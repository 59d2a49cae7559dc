// Looks up a name in a plain object. `record[name]` would also find what every object inherits, such as `constructor`
// and `toString`.

/** Returns the value that was stored under a name; undefined if there is none, or no record. */
export function getOwn<V>(record: Readonly<Partial<Record<string, V>>> | undefined, name: string): V | undefined {
  return record !== undefined && Object.hasOwn(record, name) ? record[name] : undefined;
}
