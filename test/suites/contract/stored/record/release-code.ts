// Calls the functions of a release, whose types the compiler cannot know.
import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

/** Imports a copy of a module whose text `edit` has changed. `variant` distinguishes the copies of one file. */
async function importEdited(file: string, variant: string, edit: (text: string) => string): Promise<unknown> {
  const copy = `${pathToFileURL(file).href}?${variant}`;
  const source = edit(readFileSync(file, 'utf8'));
  const hooks = registerHooks({
    load: (url, context, next) =>
      url === copy ? { format: 'module-typescript', source, shortCircuit: true } : next(url, context),
  });
  try {
    return await import(copy);
  } finally {
    hooks.deregister();
  }
}

/** Returns the declaration at a place, `FILE#NAME`. The module need not export it. */
export async function load(tree: string, place: string): Promise<unknown> {
  const [path = '', name = ''] = place.split('#');
  const module = await importEdited(join(tree, path), name, (text) => `${text}\nexport default ${name};`);
  return (module as { default: unknown }).default;
}

export async function call(tree: string, place: string, ...args: readonly unknown[]): Promise<unknown> {
  const found = (await load(tree, place)) as (...all: readonly unknown[]) => unknown;
  return found(...args);
}
