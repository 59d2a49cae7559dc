// Reads the pages of the project.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root } from '../../harness/checkout.ts';

export const read = (path: string): string => readFileSync(join(root, path), 'utf8');

/** The paths of all pages, from the root of the project. */
export const pages: readonly string[] = [
  ...readdirSync(root),
  ...readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' }).map((name) => `docs/${name}`),
].filter((name) => name.endsWith('.md'));

/** Returns the anchors of a page: those that GitHub gives to its headings, and its explicit ones. */
export function listAnchors(markdown: string): readonly string[] {
  const text = markdown.replaceAll(/^```[^]*?^```/gm, '');
  const headings = [...text.matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  );
  return [...headings, ...[...text.matchAll(/<a id="([^"]+)">/g)].map(([, id = '']) => id)];
}

const anchorsByPage = new Map(pages.map((page) => [page, listAnchors(read(page))]));

/** `address`: a path from the root of the project, with or without `#anchor`. */
export function leadsSomewhere(address: string): boolean {
  const [path = '', anchor] = address.split('#');
  return anchor === undefined ? existsSync(join(root, path)) : anchorsByPage.get(path)?.includes(anchor) === true;
}

/** Returns the addresses of the Markdown links in a text. Relative ones start at the folder of `page`. */
export function listLinks(text: string, page: string): readonly string[] {
  return [...text.matchAll(/\]\((?!https?:)([\w./-]*)(#[^)]*)?\)/g)].map(
    ([, path = '', anchor = '']) => (path === '' ? page : join(dirname(page), path)) + anchor,
  );
}
