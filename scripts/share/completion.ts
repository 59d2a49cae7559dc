// Completion of commands and options for bash and zsh. The generated scripts list every command and option, so
// completion never starts cfha.
import { quoted } from '../../lib/host/processes/shell.ts';
import { listCommands, type CommandNode } from '../../cli/command-tree.ts';
import { listFlags, takesValue, type Parameter } from '../../cli/parameter.ts';

/**
 * Returns the completion script for bash.
 * https://www.gnu.org/software/bash/manual/html_node/Programmable-Completion.html
 */
export function formatBashCompletion(program: CommandNode): string {
  const commands = listCommands(program);
  return `# Completion of cfha for bash. Where no word fits, bash completes a file name.
_cfha() {
  local current=$2 previous=$3 command=cfha word words options
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "$command $word" in
      ${commands.map(({ name }) => quoted(name)).join(' | ')}) command+=" $word" ;;
    esac
  done
  case $command in
${commands.map(formatBashCase).join('\n')}
  esac
  if [[ $current == -* ]]; then
    words=$options
  elif [[ $previous != "\${command##* }" && $COMP_CWORD != 1 ]]; then
    words=
  fi
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
}
complete -o default -F _cfha cfha
`;
}

function formatBashCase({ name, subcommands, positionals, options }: CommandNode): string {
  const words = [...subcommands.map(({ word }) => word), ...(positionals[0]?.choices ?? [])];
  const flags = [...options.flatMap(listFlags), '--help'];
  return `    ${quoted(name)}) words=${quoted(words.join(' '))} options=${quoted(flags.join(' '))} ;;`;
}

/**
 * Returns the completion script for zsh.
 * https://zsh.sourceforge.io/Doc/Release/Completion-System.html#Completion-Functions
 */
export function formatZshCompletion(program: CommandNode): string {
  return `#compdef cfha\n\n${listCommands(program).map(formatZshFunction).join('\n')}\n_cfha "$@"\n`;
}

function formatZshFunction({ name, subcommands, positionals, options }: CommandNode): string {
  const own = `_${name.replaceAll(' ', '-')}`;
  const flags = [...options.flatMap(formatZshOptionSpecs), '--help[Show the help]'];
  const formatCall = (specs: readonly string[]) =>
    ['_arguments', ...[...flags, ...specs].map(quoted)].join(' \\\n    ');
  if (subcommands.length === 0) return `${own}() {\n  ${formatCall(positionals.map(formatZshValueSpec))}\n}\n`;
  const verbs = subcommands.map((one) => quoted(`${one.word}:${one.summary}`));
  return `${own}() {
  local context state state_descr line
  local -A opt_args
  local -a verbs=(
    ${verbs.join('\n    ')}
  )
  ${formatCall(['1: :->verb', '*:: :->rest'])}
  case $state in
    verb) _describe command verbs ;;
    rest) (( $+functions[${own}-$words[1]] )) && ${own}-$words[1] ;;
  esac
}
`;
}

function formatZshOptionSpecs(option: Parameter): readonly string[] {
  const description = (option.describe ?? '').replaceAll(/[\\[\]]/g, '\\$&');
  return listFlags(option).map(
    (flag) => `${flag}[${description}]${takesValue(option) ? formatZshValueSpec(option) : ''}`,
  );
}

function formatZshValueSpec({ name, choices }: Parameter): string {
  return `:${name}:${choices === undefined ? '_files' : `(${choices.join(' ')})`}`;
}
