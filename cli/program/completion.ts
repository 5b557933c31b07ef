import { Argument, type CommandUnknownOpts, type Option } from 'commander';
import type { GlobalOptions } from '../global-options.ts';
import type { CommandResult } from '../output.ts';
import type { Program, RunHere } from './action.ts';

/**
 * Completion. The script of each shell hands the typed words back to
 * `baton completion SHELL -- WORDS`, which answers from the commands themselves.
 */

/** Tells the shell to complete a path by itself. */
const files = ':files';

const shells = ['bash', 'zsh', 'fish'] as const;

const scripts: Readonly<Record<(typeof shells)[number], string>> = {
  bash: `# bash completion of baton: eval "$(baton completion bash)"
_baton() {
  local IFS=$'\\n'
  COMPREPLY=($(baton completion bash -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
  if [[ \${COMPREPLY[0]-} == ${files} ]]; then
    COMPREPLY=($(compgen -f -- "\${COMP_WORDS[COMP_CWORD]}"))
    compopt -o filenames 2>/dev/null
  fi
  return 0
}
complete -F _baton baton
`,
  zsh: `#compdef baton
# zsh completion of baton: eval "$(baton completion zsh)", after compinit
_baton() {
  local -a found
  found=(\${(f)"$(baton completion zsh -- "\${(@)words[2,CURRENT]}" 2>/dev/null)"})
  if [[ $found[1] == ${files} ]]; then _files; else compadd -- $found; fi
}
compdef _baton baton
`,
  fish: `# fish completion of baton: baton completion fish | source
function __baton_complete
  set -l word (commandline -ct)
  set -l before (commandline -opc)
  set -e before[1]
  set -l found (baton completion fish -- $before "$word" 2>/dev/null)
  if test "$found[1]" = ${files}
    __fish_complete_path "$word"
  else
    string join \\n -- $found
  end
end
complete -c baton -f -a '(__baton_complete)'
`,
};

/** Words of first arguments that the commands judge themselves. */
const verbs: Readonly<Record<string, readonly string[]>> = {
  gate: ['show', 'add', 'remove', 'close'],
  explain: ['policy', 'gates'],
};

/** Names of the validators, or of the nodes of those among `typed`. */
export type NamesOf = (
  kind: 'validator' | 'node',
  typed: readonly string[],
  options: GlobalOptions,
) => Promise<readonly string[]>;

const candidates = async (
  program: Program,
  words: readonly string[],
  namesOf: NamesOf,
): Promise<readonly string[]> => {
  const operands: string[] = [];
  const given: Record<string, string> = {};
  const command = (): CommandUnknownOpts | undefined =>
    program.commands.find((one) => one.name() === operands[0]);
  let pending: Option | undefined;
  for (const word of words.slice(0, -1)) {
    if (pending) given[pending.attributeName()] = word;
    else if (!word.startsWith('-')) operands.push(word);
    pending = [...program.options, ...(command()?.options ?? [])].find(
      ({ long, required }) => required && long === word,
    );
  }
  const valuesOf = async (kind: string): Promise<readonly string[]> => {
    if (['file', 'folder', 'template'].includes(kind)) return [files];
    if (kind !== 'validator' && kind !== 'node') return [];
    return namesOf(kind, [...operands, ...Object.values(given)], {
      ...given,
      json: false,
      verbose: false,
    });
  };

  if (pending) return pending.argChoices ?? valuesOf(/<(\w+)/.exec(pending.flags)?.[1] ?? '');
  if (words.at(-1)?.startsWith('-')) {
    return [...(command() ?? program).options.map(({ long }) => long ?? ''), '--help'];
  }
  const [name = 'help', ...typed] = operands;
  if (name === 'help' && typed.length === 0) {
    return [...program.commands.map((one) => one.name()), 'help'];
  }
  const argument = command()?.registeredArguments[typed.length];
  if (!argument) return [];
  return (
    argument.argChoices ??
    (typed.length === 0 ? verbs[name] : undefined) ??
    valuesOf(argument.name())
  );
};

/** What may stand in the place of the last of these words. */
export const completionsOf = async (
  program: Program,
  words: readonly string[],
  namesOf: NamesOf,
): Promise<string[]> => {
  const all = await candidates(program, words, namesOf);
  return [...new Set(all)].filter((one) => one === files || one.startsWith(words.at(-1) ?? ''));
};

export const registerCompletion = (program: Program, runHere: RunHere): void => {
  program
    .command('completion')
    .description('print a completion script for bash, zsh or fish')
    .addArgument(new Argument('<shell>', 'which shell').choices(shells))
    .argument('[words...]', 'the words to complete (used by the script)')
    .action(
      runHere(async (_output, shell, words) => {
        const script = scripts[shell];
        const namesOf: NamesOf = async (...query) =>
          (await import('../known-names.ts')).listKnownNames(...query);
        const lines =
          words.length === 0 ? [script.trimEnd()] : await completionsOf(program, words, namesOf);
        return { lines, json: { shell, script } } satisfies CommandResult<'completion'>;
      }),
    );
};
