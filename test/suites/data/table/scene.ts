// A primary with a backup, on which a case plays the history of a table.
import { startPrimary, take } from '../../../harness/backup/servers.ts';
import { openTableCommand } from '../../../harness/backup/table.ts';
import type { Instance } from '../../../harness/postgres/instance.ts';
import { runScript } from '../../../harness/production/database.ts';
import type { Stage } from '../../../harness/production/stage.ts';

type Scene = ReturnType<typeof openTableCommand> &
  Readonly<{
    primary: Instance;
    /** Runs a script of psql, and returns its output. */
    run: (script: string) => Promise<string>;
  }>;

export async function openScene(stage: Stage): Promise<Scene> {
  const primary = await startPrimary(stage, 'autovacuum = off', 16);
  await take(stage, primary);
  return { ...openTableCommand(stage, primary), primary, run: (script) => runScript(primary, script, 'postgres') };
}
