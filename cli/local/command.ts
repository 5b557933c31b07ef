import { Argument, Option, type Command } from 'commander';
import type { RunHere } from '../program/action.ts';
import { askLocal, faults, verbs, type LocalRequest } from './control.ts';

type LocalFlags = Pick<LocalRequest, 'how' | 'validator'> & {
  readonly chain: 'ticker' | 'cometbft';
  readonly file?: string;
};

export const registerLocal = (program: Command, runHere: RunHere): void => {
  const local = program
    .command('local')
    .description(
      'run a simulated cloud and fleet until Ctrl-C; `env` points another terminal at it',
    )
    .addArgument(new Argument('[what]', 'what to do').choices(['up', ...verbs]).default('up'))
    .argument('[node]', 'which node to break or mend')
    .option(
      '--file <file>',
      'take validators, nodes and policies from this validators.yaml; no real machine is touched',
    )
    .addOption(
      new Option(
        '--chain <kind>',
        'cometbft runs the first validator on a real chain, built with Go if needed',
      )
        .choices(['ticker', 'cometbft'])
        .default('ticker'),
    )
    .addOption(
      new Option('--how <fault>', 'with break: what happens to the node')
        .choices(faults)
        .default('crash'),
    )
    .option(
      '--validator <validator>',
      'with break and mend: the node’s validator, if its name is ambiguous',
    );
  local.action(
    runHere(async (output, what, node) => {
      const flags = local.opts<LocalFlags>();
      const verb = verbs.find((one) => one === what);
      if (verb) return askLocal({ verb, node, how: flags.how, validator: flags.validator });
      const { stayUp } = await import('./stay-up.ts');
      return stayUp(flags, output);
    }),
  );
};
