import type { Command } from 'commander';
import type { GlobalOptions } from '../global-options.ts';
import type { GuardStack } from '../init/next-steps.ts';
import { flag, option, type Run, type RunHere } from './action.ts';

/** Commands that bring a validator in, or change it. */

const registerPlan = (program: Command, run: Run): void => {
  const planning = program
    .command('plan <file>')
    .description('show what apply would change, and the consequences')
    .option('--detailed-exitcode', 'exit with 9 if anything would change');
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
    .option('--plan <id>', 'apply only if the plan still has this id, at least 8 digits')
    .option('--yes', 'do not ask for confirmation')
    .option(
      '--attest <statement>',
      'to enrol: state where the key was, and why no other copy can sign',
    )
    .option(
      '--accept-floor <height>',
      'accept floors far above the chain head; give the heights that apply reported, comma-separated',
    )
    .option(
      '--reclaim <validators>',
      'enrol keys that were exported under these ids and are fenced in the other stack, comma-separated',
    );
  applying.action(
    run(async (context, file) => {
      const { apply } = await import('../commands/apply.ts');
      const attest = option(applying, 'attest');
      const planned = option(applying, 'plan');
      const acceptFloor = option(applying, 'acceptFloor');
      const reclaim = option(applying, 'reclaim');
      return apply(context, file ?? '', {
        yes: flag(applying, 'yes'),
        ...(attest === undefined ? {} : { attest }),
        ...(planned === undefined ? {} : { plan: planned }),
        ...(acceptFloor === undefined ? {} : { acceptFloor }),
        ...(reclaim === undefined ? {} : { reclaim }),
      });
    }),
  );
};

const registerAdopt = (program: Command, run: Run): void => {
  const adopting = program
    .command('adopt-table <file>')
    .description('show which nodes use a restored lease table, and allow key releases from it')
    .option(
      '--without <node>',
      'leave out a machine that can never sign again; you must type its id',
    )
    .option('--statement <text>', 'what happened to that machine')
    .option('--yes', 'do not ask for confirmation');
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
    .description('encrypt a validator’s key and store it')
    .requiredOption(
      '--key-file <file>',
      'the key file; with --password-file, a keystore or a folder of keystores',
    )
    .option(
      '--password-file <file>',
      'the password of all EIP-2335 keystores, or a folder of passwords named after each key or keystore',
    )
    .option(
      '--state <file>',
      'the previous signer’s state (CometBFT, tmkms, horcrux, EIP-3076); its last duty raises the floor',
    )
    .option(
      '--accept-floor <height>',
      'accept a last duty far above the chain head; give the height that seal reported',
    )
    .option(
      '--recovery <recipients>',
      'also write a recovery copy for these age public keys, comma-separated',
    )
    .option('--recovery-out <file>', 'the file for that copy (default: VALIDATOR.key.age)')
    .option(
      '--file <file>',
      'compare the key with this validators.yaml instead of the stored configuration',
    )
    .option('--raw', 'for kind systemd: seal the file without parsing it')
    .option(
      '--replace',
      'replace the sealed key; one that still needs checks is staged until apply',
    );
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
      'print a state file for another signer, covering all that may have been signed; stop the holder first',
    )
    .requiredOption(
      '--format <name>',
      'cometbft, tmkms, horcrux or eip3076, depending on the chain',
    );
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
      're-encrypt the Slack, relay and power secrets so that only the functions can read them (administrators only)',
    )
    .option('--yes', 'do not ask for confirmation');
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
      'create validators.yaml and the guards’ files interactively; --stack fills in the table and the KMS key',
    )
    .option('--out <file>', 'the output file', 'validators.yaml')
    .option('--add', 'add a validator or node to an existing file, keeping its comments')
    .option('--answers <file>', 'read the answers from JSON: {"validator": {…}} or {"node": {…}}')
    .option('--force', 'overwrite an existing file')
    .option('--yes', 'do not ask for confirmation');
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
