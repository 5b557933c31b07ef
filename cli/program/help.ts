import type { Command } from 'commander';

/** The groups of commands in `baton --help`, with a one-line summary of each. */

const groups: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'Try it:': {
    watch: 'monitor your validator, without a key or AWS',
    drill: 'run a complete failover on this machine',
    local: 'run a local fleet to practise on',
  },
  'Set up:': {
    eject: 'write what `sam deploy` and the nodes need',
    init: 'create validators.yaml interactively',
    cost: 'estimate the monthly cost',
    node: 'set up or remove nodes',
    seal: 'encrypt a key and store it',
    plan: 'show what apply would change',
    apply: 'store validators.yaml, and enrol new validators',
    gate: 'manage the members of an active-active validator',
    'lock-secrets': 'restrict the stack’s secrets to its functions',
    completion: 'print a completion script for bash, zsh or fish',
  },
  'Inspect:': {
    status: 'show who may sign, and what needs attention',
    doctor: 'check that a failover could succeed now',
    explain: 'show what an execution did, and why',
    history: 'list a validator’s recent failovers',
    report: 'show how long recoveries took',
    'fence-test': 'test each fence without stopping anything',
    'alert-test': 'test that alerts reach you',
  },
  'Move:': {
    failover: 'move signing away from a failed node',
    switchover: 'move signing from a healthy node to another',
    drain: 'move every validator off a machine',
    cancel: 'cancel a planned move, or the rest of a drain',
    pause: 'suspend failovers of validators',
    resume: 'end a pause',
    breaker: 'stop all failovers, or allow them again',
  },
  'Answer:': {
    approve: 'approve the pending plan',
    deny: 'deny the pending plan or attestation',
    attest: 'state what you did to stop a node',
  },
  'Recover:': {
    recover: 'replace a lost machine that had no standby',
    readmit: 'make a fenced node a standby again',
    'lower-floor': 'let the holder sign the vote that a halted chain needs',
    'adopt-table': 'start using a restored lease table',
    'export-state': 'write the sign state for another signer',
  },
  'Change:': {
    upgrade: 'upgrade stack, guards and clients while they sign',
    undo: 'revert the last apply, or a retirement',
    retire: 'take a validator out of the fleet',
    'export-key': 'seal a retired key for another stack',
    'import-key': 'store a key from another stack',
  },
  'Audit:': { bundle: 'save the record of one incident', 'verify-bundle': 'check a saved record' },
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
  program.configureHelp({ subcommandTerm: (command) => command.name() });
};
