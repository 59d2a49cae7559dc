// Loads values from the sources of any release, also those that their module does not export.
import { existsSync, readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

/** Imports a copy of a module whose text `edit` has changed. `variant` distinguishes the copies of one file. */
export async function importEdited(file: string, variant: string, edit: (text: string) => string): Promise<unknown> {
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

/**
 * Returns a constant from the first place that the tree has, or undefined. A place is `FILE#NAME`. Today's place comes
 * first, and those of earlier releases follow.
 */
export async function loadConstant(tree: string, places: readonly string[]): Promise<unknown> {
  for (const place of places) {
    const [path = '', name = ''] = place.split('#');
    const file = join(tree, path);
    if (!existsSync(file) || !new RegExp(`^(export )?const ${name}\\b`, 'm').test(readFileSync(file, 'utf8'))) continue;
    const module = await importEdited(file, name, (text) => `${text}\nexport default ${name};`);
    return (module as { default: unknown }).default;
  }
  return undefined;
}
