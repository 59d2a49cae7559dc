// The backup tools that cfha can use instead of its own.

/** Each is a key below `backup` and `postgres.source.backup`. */
export const externalTools = ['pgbackrest', 'barman'] as const;

export type ExternalTool = (typeof externalTools)[number];

/** Returns the tool that these keys choose, with the name of its stanza or server; undefined if they choose none. */
export function findExternalTool(
  keys: Readonly<Partial<Record<ExternalTool, string | undefined>>> = {},
): Readonly<{ tool: ExternalTool; name: string }> | undefined {
  return externalTools.flatMap((tool) => (keys[tool] === undefined ? [] : { tool, name: keys[tool] }))[0];
}
