import type { Command } from 'commander';

/** `baton --help`: the commands in groups, with one line each. `baton COMMAND --help` says more. */

const groups: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'Try it:': {
    drill: 'run one whole failover on this machine',
    local: 'keep a local cloud up, and break its nodes',
  },
  'Set up:': {
    eject: 'write what `sam deploy` and the nodes need',
    init: 'write validators.yaml by answering questions',
    cost: 'estimate the monthly cost',
    node: 'add or remove machines: role, tag and guard',
    seal: 'encrypt a key and store it',
    plan: 'show what apply would change',
    apply: 'store validators.yaml, and enrol new validators',
    gate: 'manage the members of an active-active validator',
    'lock-secrets': 'let only the functions read the stack’s secrets',
    completion: 'print completion for bash, zsh or fish',
  },
  'Look:': {
    status: 'show who may sign, and what waits for a person',
    doctor: 'check that a failover could succeed now',
    explain: 'show what an execution did, and why',
    history: 'list the last moves of a validator',
    report: 'show how long recoveries took',
    'fence-test': 'test each fence without stopping anything',
    'alert-test': 'test that alerts reach you',
  },
  'Move:': {
    failover: 'move away from a failed node',
    switchover: 'make a planned move',
    cancel: 'call off a planned move',
    pause: 'start no failover of a validator',
    resume: 'end a pause',
    breaker: 'stop all failovers, or let them go on',
  },
  'Answer:': {
    approve: 'approve the plan that waits',
    deny: 'deny what waits',
    attest: 'state what you did to stop a node',
  },
  'Recover:': {
    recover: 'replace a lost machine that had no standby',
    readmit: 'let a fenced node stand by again',
    'lower-floor': 'let the holder sign what a halted chain waits for',
    'adopt-table': 'take a restored lease table into use',
    'export-state': 'write the sign state for another signer',
  },
  'Change:': {
    upgrade: 'upgrade stack, guards and clients while they sign',
    undo: 'take back the last apply, or a retirement',
    retire: 'take a validator out of the fleet',
    'export-key': 'seal a retired key for another stack',
    'import-key': 'store a key from another stack',
  },
  'Keep:': { bundle: 'save the record of one incident', 'verify-bundle': 'check such a record' },
};

export const withGroups = (program: Command): void => {
  const ordered = Object.entries(groups).flatMap(([heading, summaries]) =>
    Object.entries(summaries).flatMap(
      ([name, summary]) =>
        program.commands
          .find((one) => one.name() === name)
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
  program.configureHelp({ subcommandTerm: (command) => command.name() });
};
