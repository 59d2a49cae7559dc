// Sets options of Corosync's links in corosync.conf, and lets Corosync load them.
import { readFileSync } from 'node:fs';
import * as z from 'zod';
import { createTemporaryDirectory, removeOwnDirectory } from '../../../lib/host/files/directories.ts';
import { replaceFile } from '../../../lib/host/files/disk.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { describeFailedRun, runChecked } from '../../../lib/host/processes/checked.ts';
import { OperationalError, type Exec } from '../../../lib/host/processes/exec.ts';
import { editSystemFile } from '../../../lib/host/system-files/foreign-file.ts';
import { recordOf } from '../../../lib/record-schema.ts';

const requestSchema = z.object({ links: z.number(), options: recordOf(z.string()) });
type LinkOptions = z.infer<typeof requestSchema>;

/** `words`: the line without its blanks. `path`: the sections around the line, such as `totem{interface{`. */
type Line = Readonly<{ text: string; words: string; path: string }>;

function locateLines(text: string): readonly Line[] {
  let path = '';
  return text.split(/(?<=\n)/).map((line) => {
    const words = line.replaceAll(/[ \t\r\n]/g, '');
    if (/^[^#].*\{$/.test(words)) path += words.replace(/:+\{/, '{');
    const located = { text: line, words, path };
    if (words === '}') path = path.replace(/[^{]+\{$/, '');
    return located;
  });
}

/** Returns a corosync.conf in which the first `links` links, and any other that it has, have the options. */
export function setLinkOptions(text: string, { links, options }: LinkOptions): string {
  const added = Object.entries(options).map(([name, value]) => `        ${name}: ${value}\n`);
  const missing = new Set(Array.from({ length: links }, (_, n) => n));
  const formatLink = (n: number): string => `\n    interface {\n${added.join('')}        linknumber: ${n}\n    }\n`;
  let link = 0;
  const listAdditions = ({ words, path }: Line): readonly string[] => {
    if (words !== '}') return [];
    if (path === 'totem{') return [...missing].filter((n) => missing.delete(n)).map(formatLink);
    missing.delete(link);
    link = 0;
    return added;
  };
  const edit = (line: Line): string => {
    const [name = '', value = ''] = line.words.split(':');
    if (line.path === 'totem{interface{') {
      if (Object.hasOwn(options, name)) return '';
      if (/^(link|ring)number$/.test(name)) link = Number.parseInt(`0${value}`);
    } else if (line.path !== 'totem{') return line.text;
    const before = listAdditions(line).join('');
    return (/\r\n?$/.test(line.text) ? before.replaceAll('\n', '\r\n') : before) + line.text;
  };
  return locateLines(text).map(edit).join('');
}

const file = '/etc/corosync/corosync.conf';

/**
 * The nodes may have different timers for a while. So each node reloads at once, and an interrupted run leaves no file
 * that is not loaded.
 */
export const linkOptionsCall = defineNodeCall({
  name: 'link-options',
  request: requestSchema,
  answer: z.void(),
  run: async (request, { exec }) => {
    await testConfiguration(setLinkOptions(readFileSync(file, 'latin1'), request), exec);
    editSystemFile(file, (text) => setLinkOptions(text, request));
    await runChecked(exec, ['corosync-cfgtool', '-R']);
  },
});

/** The test gets its own logging, because it would write into the log of the running Corosync that Corosync exits. */
async function testConfiguration(text: string, exec: Exec): Promise<void> {
  const logging = '\nlogging {\nto_stderr: yes\nto_syslog: no\nto_logfile: no\n}\n';
  const folder = createTemporaryDirectory('/run/cfha-corosync.', { uid: 0, gid: 0, mode: 0o700 });
  try {
    const draft = `${folder}/corosync.conf`;
    replaceFile(draft, Buffer.from(text + logging, 'latin1'), { uid: 0, gid: 0, mode: 0o600 });
    const result = await exec({ argv: ['corosync', '-t', '-c', draft] });
    if (result.code !== 0)
      throw new OperationalError(
        `${describeFailedRun(['corosync'], result)}\nCorosync refuses the new corosync.conf, so the old one stays`,
      );
  } finally {
    removeOwnDirectory(folder);
  }
}
