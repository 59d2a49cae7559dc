// The completion scripts, typed into interactive shells at a terminal.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { installPackages } from '../../harness/suite/debian-packages.ts';
import { defineCase, runProgram, unless, type Workshop } from './workshop.ts';

/** The keys that are typed after `cfha`, and the arguments that the command then gets. */
const keystrokes = [
  ['swi\t--ca\t', 'switchover --cancel'],
  ['wal pr\t', 'wal prune'],
  ['sites inst\t--con\t', 'sites install --config'],
  ['backup take --fu\t', 'backup take --full'],
  ['lb kee\tre\t', 'lb keepalived region.yaml'],
  ['bootstrap --pl\tre\t', 'bootstrap --plan region.yaml'],
  ['verify --no-\t', 'verify --no-loss'],
] as const;

/** Types `setUp` and all keystrokes into a shell in which `cfha` only prints its arguments. */
function typeInto(shell: string, setUp: string, { folder }: Workshop): readonly string[] {
  const cwd = join(folder, 'terminal');
  mkdirSync(cwd, { recursive: true });
  writeFileSync(join(cwd, 'region.yaml'), '');
  const lines = [setUp, 'cfha() { echo "<$*>"; }', ...keystrokes.map(([keys]) => `cfha ${keys}`), 'exit', ''];
  const env = { PATH: '/usr/bin:/bin', HOME: folder, TERM: 'xterm' };
  const { text } = runProgram(['script', '--quiet', '--command', shell, '/dev/null'], {
    cwd,
    env,
    input: lines.join('\n'),
  });
  const wrong = keystrokes.filter(([, words]) => !text.includes(`<${words}>`)).map(([, words]) => words);
  return unless(wrong.length === 0, `not completed: ${wrong.join('; ')}\n${text}`);
}

export const completionCases = [
  defineCase('bash completes commands, options and files', 'release', (workshop) =>
    typeInto('bash --norc', `source ${workshop.share()}/bash-completion/completions/cfha`, workshop),
  ),
  defineCase('zsh completes commands, options and files', 'release', (workshop) => {
    installPackages({ zsh: '/usr/bin/zsh' });
    const setUp = `fpath+=(${workshop.share()}/zsh/site-functions); autoload compinit; compinit -u -D`;
    return typeInto('zsh --no-rcs', setUp, workshop);
  }),
];
