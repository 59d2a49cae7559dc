// The include line that the agent adds to postgresql.conf.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { changeIncludeLine } from '../../../../agent/rules/settings/include-line.ts';
import { rewriteFile } from '../../../../lib/host/files/disk.ts';
import { must, type Server } from '../../../harness/bootstrap/server.ts';
import type { Case } from '../../../harness/suite/case.ts';

async function includeInLatin1File({ root, bindir }: Server): Promise<void> {
  const [config, included] = [join(root, 'postgresql.conf'), join(root, 'rep_mode.conf')];
  const saved = "# Zürich\r\nsearch_path = 'büro'\r\n";
  writeFileSync(config, saved, 'latin1');
  writeFileSync(included, 'work_mem = 123\n');
  rewriteFile(config, (text) => changeIncludeLine(text, included, true));
  assert.equal(await must([`${bindir}/postgres`, '-C', 'work_mem', '-D', root]), '123\n');
  rewriteFile(config, (text) => changeIncludeLine(text, included, false));
  assert.equal(readFileSync(config, 'latin1'), saved);
}

export const agentIncludeCase: Case<Server> = {
  name: 'the include line of the agent changes no other byte of a file in Latin-1',
  level: 'release',
  play: includeInLatin1File,
};
