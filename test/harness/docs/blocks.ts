// The command blocks of a page. The first line of each block names the hosts that run it.

const hostsByComment = { '# on each server': 'servers', "# on the administrator's host": 'administrator' } as const;

export type Block = Readonly<{ hosts: (typeof hostsByComment)[keyof typeof hostsByComment]; script: string }>;

/** A block of the kind `text` shows an output. */
export function listScripts(page: string): readonly string[] {
  return [...page.matchAll(/^ *```(.*)\n([^]*?)^ *```$/gm)].flatMap(([, kind, script = '']) =>
    kind === 'text' ? [] : script,
  );
}

/** Returns all fenced blocks of a page. Throws if one names no hosts, so that no block escapes the test. */
export function readBlocks(page: string): readonly Block[] {
  return listScripts(page).map((script) => {
    const hosts = Object.entries(hostsByComment).find(([comment]) => script.startsWith(`${comment}\n`))?.[1];
    if (hosts === undefined) throw new Error(`this block does not name its hosts:\n${script}`);
    return { hosts, script };
  });
}

/** Replaces each key of `values` by its value. Throws if the page lacks a key. */
export function replaceValues(page: string, values: Readonly<Record<string, string>>): string {
  return Object.entries(values).reduce((text, [example, value]) => {
    if (!text.includes(example)) throw new Error(`the page lacks "${example}"`);
    return text.replaceAll(example, value);
  }, page);
}

/** Returns the names of the packages that the blocks install from Debian. */
export function listPackages(blocks: readonly Block[]): readonly string[] {
  const words = blocks.flatMap(({ script }) => script.match(/(?<=^apt-get install )(.*\\\n)*.*/gm) ?? []).join(' ');
  return words.split(/\s+/).filter((word) => /^[a-z]/.test(word));
}
