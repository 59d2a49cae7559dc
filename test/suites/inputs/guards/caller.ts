// Runs a shell script as postgres in one of cfha's ways, and prints its output. Arguments: the way and the script.
import { spawnSync } from 'node:child_process';
import { rootScriptArgv } from '../../../../lib/host/files/owner-script.ts';
import { asUserArgv, becomeUser, execAs, findUser } from '../../../../lib/host/identity.ts';
import { createSpawnExec, runTiedToProcess, localExec } from '../../../../lib/host/processes/spawn.ts';
import { expect } from '../../../harness/waiting.ts';

const [way, text = ''] = process.argv.slice(2);
// shellcheck disable=all -- the scripts of terminal.ts
const argv = ['sh', '-c', text] as const;
const exec = createSpawnExec();
const user = await findUser('postgres', exec);
expect(user !== undefined, 'the user postgres exists');

const ways: Readonly<Record<string, () => Promise<{ stdout: string }>>> = {
  unguarded: () => Promise.resolve(spawnSync('env', asUserArgv(user, argv), { encoding: 'utf8' })),
  runuser: () => execAs(user, exec)({ argv }),
  patient: () => {
    process.on('SIGINT', () => undefined);
    return execAs(user, exec)({ argv });
  },
  all: async () => {
    const results = [
      await execAs(user, exec)({ argv }),
      await exec({ argv, as: user }),
      await exec({ argv: rootScriptArgv('as_user postgres "$@"', ['script', ...argv]) }),
      await execAs(user, localExec)({ argv }),
    ];
    becomeUser(user);
    results.push(await exec({ argv }), await runTiedToProcess({ argv }, new AbortController().signal, 1));
    return { stdout: results.map(({ stdout }) => stdout).join('') };
  },
};

process.stdout.write((await ways[way ?? '']?.())?.stdout ?? 'no such way');
