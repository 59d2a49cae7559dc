// Generates the packaged files that are derived from the code: manual pages, shell completion and JSON Schemas.
//   scripts/with-node scripts/share/main.ts FOLDER [VERSION [DATE]]
// FOLDER gets the layout of /usr/share, so `man -M FOLDER/man cfha` shows a page.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { program } from '../../cli/command-list.ts';
import { omitHidden } from '../../cli/command-tree.ts';
import { buildAgentPage } from './agent-page.ts';
import { buildCommandPages } from './command-pages.ts';
import { formatBashCompletion, formatZshCompletion } from './completion.ts';
import { buildFileFormatPage, fileFormats, formatFileJsonSchema } from './file-formats.ts';
import { formatManualPage, type PageFooter } from './roff.ts';

function generateFiles(edition: PageFooter): readonly (readonly [path: string, content: string | Buffer])[] {
  const commands = omitHidden(program);
  const others = [buildAgentPage(), ...fileFormats.map(buildFileFormatPage)];
  const pages = [...buildCommandPages(commands, others), ...others].map((page) => {
    const content = gzipSync(formatManualPage(page, edition), { level: 9 });
    return [`man/man${page.section}/${page.name}.${page.section}.gz`, content] as const;
  });
  return [
    ...pages,
    ...fileFormats.map((format) => [`cfha/schemas/${format.name}.schema.json`, formatFileJsonSchema(format)] as const),
    ['bash-completion/completions/cfha', formatBashCompletion(commands)],
    ['zsh/site-functions/_cfha', formatZshCompletion(commands)],
  ];
}

const [folder, version = 'source', date = new Date().toISOString().slice(0, 10)] = process.argv.slice(2);
if (folder === undefined) throw new Error('usage: scripts/share/main.ts FOLDER [VERSION [DATE]]');
for (const [path, content] of generateFiles({ version, date })) {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  writeFileSync(join(folder, path), content);
}
