import type { Command } from 'commander';
import type { GlobalOptions } from '../global-options.ts';
import type { GuardStack } from '../init/next-steps.ts';
import { flag, option, type Run, type RunHere } from './action.ts';

/** Commands that bring a validator in, or change it. */

const registerPlan = (program: Command, run: Run): void => {
  const planning = program
    .command('plan <file>')
    .description('what apply would change, and what that means; reads only')
    .option('--detailed-exitcode', 'exit code 9 when something would change');
  planning.action(
    run(async (context, file) => {
      const { plan } = await import('../commands/plan.ts');
      return plan(context, file ?? '', { detailedExitcode: flag(planning, 'detailedExitcode') });
    }),
  );
};

const registerApply = (program: Command, run: Run): void => {
  const applying = program
    .command('apply <file>')
    .description('validate validators.yaml, show what would change, then write it')
    .option(
      '--plan <id>',
      'first 8 or more digits of the plan that you read: refuse when anything has changed since',
    )
    .option('--yes', 'write without a question')
    .option(
      '--attest <statement>',
      'in your own words: where the key was, and why no other copy of it can sign (to enrol)',
    )
    .option(
      '--accept-floor <height>',
      'take a floor far above the head, of which apply has told the height; several between commas',
    );
  applying.action(
    run(async (context, file) => {
      const { apply } = await import('../commands/apply.ts');
      const attest = option(applying, 'attest');
      const planned = option(applying, 'plan');
      const acceptFloor = option(applying, 'acceptFloor');
      return apply(context, file ?? '', {
        yes: flag(applying, 'yes'),
        ...(attest === undefined ? {} : { attest }),
        ...(planned === undefined ? {} : { plan: planned }),
        ...(acceptFloor === undefined ? {} : { acceptFloor }),
      });
    }),
  );
};

const registerAdopt = (program: Command, run: Run): void => {
  const adopting = program
    .command('adopt-table <file>')
    .description(
      'after the lease table was restored: which table this is, who rests on it, and from now on it is the one that releases',
    )
    .option(
      '--without <node>',
      'a machine that can never sign again; its id is asked for at the terminal',
    )
    .option('--statement <text>', 'what was done with that machine')
    .option('--yes', 'adopt without a question');
  adopting.action(
    run(async (context, file) => {
      const { adoptTable } = await import('../commands/adopt-table.ts');
      const without = option(adopting, 'without');
      const statement = option(adopting, 'statement');
      return adoptTable(context, file ?? '', {
        yes: flag(adopting, 'yes'),
        ...(without === undefined ? {} : { without }),
        ...(statement === undefined ? {} : { statement }),
      });
    }),
  );
};

const registerSeal = (program: Command, run: Run): void => {
  const sealing = program
    .command('seal <validator>')
    .description('put a key in: encrypt it for this validator')
    .requiredOption(
      '--key-file <file>',
      'the key file as its chain writes it; with --password-file a keystore, or a folder of them',
    )
    .option(
      '--password-file <file>',
      'of keystores (EIP-2335): the password of all, or a folder with one for each, named by key or keystore',
    )
    .option(
      '--state <file>',
      'sign state of the signer that had the key (CometBFT, tmkms, horcrux, EIP-3076): its last duty becomes part of the floor',
    )
    .option(
      '--accept-floor <height>',
      'take a last duty far above the head, of which seal has told the height',
    )
    .option(
      '--recovery <recipients>',
      'also write the key encrypted for people: public keys of age (age1…), between commas',
    )
    .option('--recovery-out <file>', 'where that copy goes; VALIDATOR.key.age when not given')
    .option(
      '--file <file>',
      'compare the key with this validators.yaml instead of the stored configuration',
    )
    .option('--raw', 'for kind systemd: seal the bytes without reading them')
    .option('--replace', 'replace a key that is sealed already');
  sealing.action(
    run(async (context, name) => {
      const { seal } = await import('../commands/seal.ts');
      const state = option(sealing, 'state');
      const passwords = option(sealing, 'passwordFile');
      const acceptFloor = option(sealing, 'acceptFloor');
      return seal(context, name ?? '', option(sealing, 'keyFile') ?? '', {
        replace: flag(sealing, 'replace'),
        raw: flag(sealing, 'raw'),
        file: option(sealing, 'file'),
        recovery: option(sealing, 'recovery'),
        recoveryOut: option(sealing, 'recoveryOut'),
        ...(state === undefined ? {} : { state }),
        ...(passwords === undefined ? {} : { passwords }),
        ...(acceptFloor === undefined ? {} : { acceptFloor }),
      });
    }),
  );
};

const registerExport = (program: Command, run: Run): void => {
  const exporting = program
    .command('export-state <validator>')
    .description(
      'what may have been signed, rounded up, as the state file of another signer; refused while the holder signs',
    )
    .requiredOption('--format <name>', 'cometbft, tmkms, horcrux or eip3076, as its chain has it');
  exporting.action(
    run(async (context, name) => {
      const { exportStateOf } = await import('../commands/export-state.ts');
      return exportStateOf(context, name ?? '', { format: option(exporting, 'format') ?? '' });
    }),
  );
};

const registerLockSecrets = (program: Command, run: Run): void => {
  const locking = program
    .command('lock-secrets')
    .description(
      'as an administrator: move the secrets of Slack, relay and power under the key that only the functions may use',
    )
    .option('--yes', 'move them without a question');
  locking.action(
    run(async (context) => {
      const { lockSecrets } = await import('../commands/lock-secrets.ts');
      return lockSecrets(context, { yes: flag(locking, 'yes') });
    }),
  );
};

export const registerSetup = (program: Command, run: Run): void => {
  registerPlan(program, run);
  registerApply(program, run);
  registerAdopt(program, run);
  registerSeal(program, run);
  registerExport(program, run);
  registerLockSecrets(program, run);
};

const stackOf = async (options: GlobalOptions): Promise<GuardStack | undefined> => {
  if ((options.stack ?? options.settings) === undefined) return undefined;
  const { loadSettings } = await import('../settings.ts');
  await loadSettings(options);
  const {
    AWS_REGION: region = '',
    BATON_TABLE: table = 'baton',
    BATON_KMS_KEY: keyId = '',
  } = process.env;
  return { region, table, keyId };
};

/** `baton init`: needs no AWS, unless `--stack` asks it to fill in the guards' files. */
export const registerInit = (program: Command, runHere: RunHere): void => {
  const asking = program
    .command('init')
    .description(
      'write validators.yaml and each guard’s file by questions; with --stack, they name its table and key',
    )
    .option('--out <file>', 'where it is written', 'validators.yaml')
    .option('--add', 'add a validator or a node to the file that is there; its comments stay')
    .option(
      '--answers <file>',
      'answers as JSON, {"validator": {…}} or {"node": {…}}, instead of questions',
    )
    .option('--force', 'replace a file that is there')
    .option('--yes', 'write without a question');
  asking.action(
    runHere(async () => {
      const { init } = await import('../commands/init.ts');
      const { terminalHere } = await import('../init/terminal.ts');
      const answers = option(asking, 'answers');
      const flags = {
        add: flag(asking, 'add'),
        force: flag(asking, 'force'),
        yes: flag(asking, 'yes'),
      };
      const out = option(asking, 'out') ?? 'validators.yaml';
      const stack = await stackOf(program.opts<GlobalOptions>());
      return init({
        out,
        ...flags,
        stack,
        terminal: terminalHere,
        ...(answers === undefined ? {} : { answers }),
      });
    }),
  );
};
