// Parses JSON that may be invalid: the output of another program, or a file that a crash has truncated.

/** Returns the parsed value; undefined if the text is no valid JSON. */
export function parseJson(text: string | undefined, revive?: (key: string, value: unknown) => unknown): unknown {
  try {
    return JSON.parse(text ?? '', revive) as unknown;
  } catch {
    return undefined;
  }
}
