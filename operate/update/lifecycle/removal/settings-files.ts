// Edits PostgreSQL's configuration files for `cfha remove`, as the service user. Each former line stays as a comment.
import * as z from 'zod';
import { removedLinePrefix } from '../../../../bootstrap/server/data-directory.ts';
import { readBoundedText } from '../../../../lib/host/files/bounded-read.ts';
import { createMark, isPresent } from '../../../../lib/host/files/tree.ts';
import { defineNodeCall } from '../../../../lib/host/node-calls/call.ts';
import { runChecked } from '../../../../lib/host/processes/checked.ts';
import { OperationalError } from '../../../../lib/host/processes/exec.ts';
import { appendSystemLine, editSystemFile } from '../../../../lib/host/system-files/foreign-file.ts';
import { limits } from '../../../../lib/limits.ts';

/** A missing file has none. */
function readLines(file: string): readonly string[] {
  const found = readBoundedText(file, limits.nodeTextFile.max);
  if ('problem' in found) throw new OperationalError(`${file} ${found.problem}`);
  return 'text' in found ? found.text.split('\n') : [];
}

export const disableLinesCall = defineNodeCall({
  name: 'disable-lines',
  /** `patterns`: regular expressions for the start of a line, after its blanks. */
  request: z.object({ files: z.array(z.string()), patterns: z.array(z.string()) }),
  answer: z.void(),
  run: ({ files, patterns }) => {
    const pattern = new RegExp(`^[ \\t\\r\\v\\f]*(${patterns.join('|')})`, 'is');
    const disable = (line: string): string => (pattern.test(line) ? removedLinePrefix + line : line);
    for (const file of files)
      if (readLines(file).some((line) => pattern.test(line)))
        editSystemFile(file, (text) => text.split('\n').map(disable).join('\n'));
  },
});

/** PostgreSQL refuses to start, and prints the name of this missing file. */
const startBarrier = "include 'outdated copy of a former standby - a start could make a second primary' # cfha remove";

export const barStandbyCall = defineNodeCall({
  name: 'bar-standby',
  request: z.object({ data: z.string(), config: z.string() }),
  answer: z.void(),
  run: async ({ data, config }, { exec }) => {
    if (!isPresent(`${data}/PG_VERSION`)) return;
    createMark(`${data}/standby.signal`);
    if (!readLines(config).includes(startBarrier)) appendSystemLine(config, startBarrier);
    await runChecked(exec, ['sync', '-f', '--', data, config]);
  },
});
