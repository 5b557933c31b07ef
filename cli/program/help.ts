import type { Command, Option } from 'commander';

/** The groups of commands in `baton --help`, with a one-line summary of each. */

const groups: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'Start here (no AWS account needed):': {
    drill: 'run a complete failover on this machine',
    watch: 'monitor your validator, without its key',
    local: 'run a simulated fleet to practise on',
  },
  'Check your validators:': {
    status: 'show who may sign, and what needs attention',
    doctor: 'check that a failover could succeed now',
    explain: 'show why a failover succeeded, failed or was refused',
    history: 'list a validator’s recent failovers',
  },
  'Move a validator:': {
    switchover: 'move signing from a healthy node to another',
    failover: 'move signing away from a failed node',
    drain: 'move every validator off a machine',
    approve: 'approve a pending move',
    deny: 'deny a pending move or attestation',
    pause: 'suspend failovers, and alerts about missed duties',
    resume: 'end a pause',
  },
  'Set up, in this order:': {
    eject: 'write the files that `sam deploy` and the nodes need',
    protect: 'lead a watched validator to its first switchover',
  },
  'The single steps of the set-up:': {
    init: 'create validators.yaml interactively',
    node: 'install the guard on nodes, or remove it',
    seal: 'encrypt a validator’s key and store it',
    plan: 'show what apply would change',
    apply: 'store validators.yaml, and protect new validators',
  },
  'Handle an incident:': {
    attest: 'confirm that an unreachable node is off or fenced',
    readmit: 'make a fenced node a standby again',
    recover: 'replace a lost machine that had no standby',
    cancel: 'cancel a planned move, or the rest of a drain',
    breaker: 'stop all failovers, or allow them again',
  },
  'Maintain:': {
    upgrade: 'upgrade stack, guards and clients while validators sign',
    report: 'show how long recoveries took',
    'fence-test': 'test each fence without stopping anything',
    'alert-test': 'test that alerts reach you',
    cost: 'estimate the monthly cost',
    undo: 'revert the last apply, or a retirement',
    retire: 'take a validator out of the fleet',
    completion: 'print a completion script for bash, zsh or fish',
  },
  'Rarely needed:': {
    gate: 'manage the members of an active-active validator',
    'lower-floor': 'let the holder sign the vote that a halted chain needs',
    'adopt-table': 'start using a restored lease table',
    'lock-secrets': 'restrict the stack’s secrets to its functions',
    'export-state': 'write the sign state for another signer',
    'export-key': 'seal a retired key for another stack',
    'import-key': 'store a key from another stack',
    bundle: 'save the record of one incident for an audit',
    'verify-bundle': 'check a saved record',
  },
};

/** Options that `baton COMMAND --help` lists apart, after the everyday ones. */
const rareOptions: Readonly<Record<string, readonly string[]>> = {
  drill: ['--built'],
  watch: ['--state', '--no-state'],
  node: ['--from', '--profiles', '--boundaries'],
  protect: ['--from', '--profiles', '--boundaries'],
  retire: ['--from', '--profiles'],
  seal: ['--accept-floor', '--raw'],
  apply: ['--accept-floor', '--reclaim', '--relaunched'],
  upgrade: ['--canary', '--allow-older', '--from', '--profiles', '--boundaries'],
  cost: ['--block-seconds'],
};

const groupOptions = (command: Command): void => {
  const options = command.options as Option[];
  const rare = options.filter(({ long }) => rareOptions[command.name()]?.includes(long ?? ''));
  for (const option of rare) option.helpGroup('Rarely needed:');
  options.sort((a, b) => Number(rare.includes(a)) - Number(rare.includes(b)));
};

export const groupCommands = (program: Command): void => {
  const ordered = Object.entries(groups).flatMap(([heading, summaries]) =>
    Object.entries(summaries).flatMap(
      ([name, summary]) =>
        program.commands
          .find((command) => command.name() === name)
          ?.helpGroup(heading)
          .summary(summary) ?? [],
    ),
  );
  program
    .commandsGroup('More:')
    .helpCommand('help [command]', 'show the options and examples of a command');
  // Commander prints in the order of registration.
  const commands = program.commands as Command[];
  commands.sort((a, b) => ordered.indexOf(a) - ordered.indexOf(b));
  commands.forEach(groupOptions);
  program.configureHelp({ subcommandTerm: (command) => command.name() });
};
