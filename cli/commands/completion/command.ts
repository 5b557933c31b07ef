import { Argument, type CommandUnknownOpts, type Option } from 'commander';
import type { GlobalOptions } from '../../io/global-options.ts';
import type { CommandResult } from '../../io/output.ts';
import type { Program, RunOffline } from '../../operations/action.ts';
import type { NameKind } from './known-names.ts';
import type { completionJson } from './json.ts';

/**
 * Shell completion. Each shell's script passes the typed words to `baton completion SHELL --
 * WORDS`, which derives the candidates from the registered commands.
 */

/** Makes the shell complete a path itself. */
const filesMarker = ':files';

const shells = ['bash', 'zsh', 'fish'] as const;

const scripts: Readonly<Record<(typeof shells)[number], string>> = {
  bash: `# bash completion of baton: eval "$(baton completion bash)"
_baton() {
  local IFS=$'\\n'
  COMPREPLY=($(baton completion bash -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
  if [[ \${COMPREPLY[0]-} == ${filesMarker} ]]; then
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
  if [[ $found[1] == ${filesMarker} ]]; then _files; else compadd -- $found; fi
}
compdef _baton baton
`,
  fish: `# fish completion of baton: baton completion fish | source
function __baton_complete
  set -l word (commandline -ct)
  set -l before (commandline -opc)
  set -e before[1]
  set -l found (baton completion fish -- $before "$word" 2>/dev/null)
  if test "$found[1]" = ${filesMarker}
    __fish_complete_path "$word"
  else
    string join \\n -- $found
  end
end
complete -c baton -f -a '(__baton_complete)'
`,
};

/** Subcommands that Commander does not know about, because the commands validate them. */
const subcommands: Readonly<Record<string, readonly string[]>> = {
  gate: ['show', 'add', 'remove', 'close'],
  explain: ['policy', 'gates'],
};

/** What to offer, by the placeholder of an argument or option. */
const kindByPlaceholder: Readonly<Record<string, NameKind>> = {
  validator: 'validator',
  node: 'node',
  machine: 'machine',
  'key=value': 'label',
};

/** Lists the names of one kind. Nodes are those of the validators among `typed`. */
export type NameLister = (
  kind: NameKind,
  typed: readonly string[],
  options: GlobalOptions,
) => Promise<readonly string[]>;

const listCandidates = async (
  program: Program,
  words: readonly string[],
  listNames: NameLister,
): Promise<readonly string[]> => {
  const operands: string[] = [];
  const given: Record<string, string> = {};
  const command = (): CommandUnknownOpts | undefined =>
    program.commands.find((entry) => entry.name() === operands[0]);
  let pending: Option | undefined;
  for (const word of words.slice(0, -1)) {
    if (pending) given[pending.attributeName()] = word;
    else if (!word.startsWith('-')) operands.push(word);
    pending = [...program.options, ...(command()?.options ?? [])].find(
      ({ long, required }) => required && long === word,
    );
  }
  const listValues = async (placeholder: string): Promise<readonly string[]> => {
    if (['file', 'folder', 'template'].includes(placeholder)) return [filesMarker];
    const kind = kindByPlaceholder[placeholder];
    if (kind === undefined) return [];
    return listNames(kind, [...operands, ...Object.values(given)], {
      ...given,
      json: false,
      verbose: false,
    });
  };

  if (pending) return pending.argChoices ?? listValues(/<([\w=]+)/.exec(pending.flags)?.[1] ?? '');
  if (words.at(-1)?.startsWith('-')) {
    return [...(command() ?? program).options.map(({ long }) => long ?? ''), '--help'];
  }
  const [name = 'help', ...typed] = operands;
  if (name === 'help' && typed.length === 0) {
    return [...program.commands.map((entry) => entry.name()), 'help'];
  }
  const registered = command()?.registeredArguments ?? [];
  const argument = registered[typed.length] ?? registered.find(({ variadic }) => variadic);
  if (!argument) return [];
  if (argument.variadic) {
    return (await listValues(argument.name())).filter((value) => !typed.includes(value));
  }
  return (
    argument.argChoices ??
    (typed.length === 0 ? subcommands[name] : undefined) ??
    listValues(argument.name())
  );
};

/** The candidates for the last of these words. */
export const listCompletions = async (
  program: Program,
  words: readonly string[],
  listNames: NameLister,
): Promise<string[]> => {
  const all = await listCandidates(program, words, listNames);
  return [...new Set(all)].filter(
    (candidate) => candidate === filesMarker || candidate.startsWith(words.at(-1) ?? ''),
  );
};

export const registerCompletion = (program: Program, runOffline: RunOffline): void => {
  program
    .command('completion')
    .description('print a completion script for bash, zsh or fish')
    .addArgument(new Argument('<shell>', 'which shell').choices(shells))
    .argument('[words...]', 'the words to complete (used by the script)')
    .action(
      runOffline(async (_output, shell, words) => {
        const script = scripts[shell];
        const listNames: NameLister = async (...query) =>
          (await import('./known-names.ts')).listKnownNames(...query);
        const lines =
          words.length === 0
            ? [script.trimEnd()]
            : await listCompletions(program, words, listNames);
        return { lines, json: { shell, script } } satisfies CommandResult<typeof completionJson>;
      }),
    );
};
