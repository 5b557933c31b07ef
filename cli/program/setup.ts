import type { GlobalOptions } from '../io/global-options.ts';
import type { GuardStack } from '../operations/draft/next-steps.ts';
import { chainNotSeen, type Program, type Run, type RunOffline } from '../operations/action.ts';

/** Commands that bring a validator in, or change it. */

const registerPlan = (program: Program, run: Run): void => {
  program
    .command('plan <file>')
    .description('show what apply would change, and the consequences')
    .option('--prepare', 'show what apply --prepare would change')
    .option('--detailed-exitcode', 'exit with 9 if anything would change')
    .action(
      run(async (context, file, options) => {
        const { plan } = await import('../commands/plan/plan.ts');
        return plan(context, file, options);
      }),
    );
};

const registerApply = (program: Program, run: Run): void => {
  program
    .command('apply <file>')
    .description('validate validators.yaml, show what would change, then write it')
    .option('--prepare', 'store the nodes of validators that are not enrolled, and enrol none')
    .option(
      '--wait',
      'check everything, wait until the validator stops, enrol it, and verify that it signs',
    )
    .option('--identity <file>', 'with --wait: an age identity that must open the recovery copy')
    .option('--recovery-copy <file>', 'with --wait: the recovery copy, if not VALIDATOR.key.age')
    .option('--without-recovery', 'with --wait: continue without a recovery copy')
    .option('--plan <id>', 'apply only if the plan still has this id, at least 8 digits')
    .option('--yes', 'do not ask for confirmation')
    .option(
      '--attest <statement>',
      'to enrol: state where the key was, and why no other copy can sign',
    )
    .option(
      '--accept-floor <height>',
      'accept watermarks far above the chain head; give the heights that apply reported, comma-separated',
    )
    .option(
      '--reclaim <validators>',
      'enrol keys that were exported under these ids and are fenced in the other stack, comma-separated',
    )
    .action(
      run(async (context, file, options) => {
        if (options.wait ?? options.identity ?? options.recoveryCopy ?? options.withoutRecovery) {
          const { applyAndWait } = await import('../commands/apply/protect.ts');
          return applyAndWait(context, file, options);
        }
        const { apply } = await import('../operations/apply/apply.ts');
        return apply(context, file, options);
      }),
    );
};

const registerAdopt = (program: Program, run: Run): void => {
  program
    .command('adopt-table <file>')
    .description('show which nodes use a restored lease table, and allow key releases from it')
    .option(
      '--without <node>',
      'leave out a machine that can never sign again; you must type its id',
    )
    .option('--statement <text>', 'what happened to that machine')
    .option('--yes', 'do not ask for confirmation')
    .option(...chainNotSeen)
    .action(
      run(async (context, file, options) => {
        const { adoptTable } = await import('../commands/adopt-table/adopt-table.ts');
        return adoptTable(context, file, options);
      }),
    );
};

const registerSeal = (program: Program, run: Run): void => {
  program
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
      'the previous signer’s state (CometBFT, tmkms, horcrux, EIP-3076); its last duty raises the watermark',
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
    )
    .action(
      run(async (context, validator, { keyFile, ...options }) => {
        const { seal } = await import('../operations/seal/seal.ts');
        return seal(context, validator, keyFile, options);
      }),
    );
};

const registerExport = (program: Program, run: Run): void => {
  program
    .command('export-state <validator>')
    .description(
      'print a state file for another signer, covering all that may have been signed; stop the holder first',
    )
    .requiredOption(
      '--format <name>',
      'cometbft, tmkms, horcrux (threshold mode), horcrux-single or eip3076, depending on the chain',
    )
    .option(...chainNotSeen)
    .action(
      run(async (context, validator, options) => {
        const { exportState } = await import('../commands/export-state/export-state.ts');
        return exportState(context, validator, options);
      }),
    );
};

const registerLockSecrets = (program: Program, run: Run): void => {
  program
    .command('lock-secrets')
    .description(
      're-encrypt the Slack, relay, power and vantage secrets under the key of the stack (administrators only)',
    )
    .option('--yes', 'do not ask for confirmation')
    .action(
      run(async (context, options) => {
        const { lockSecrets } = await import('../commands/lock-secrets/lock-secrets.ts');
        return lockSecrets(context, options);
      }),
    );
};

export const registerSetup = (program: Program, run: Run): void => {
  registerPlan(program, run);
  registerApply(program, run);
  registerAdopt(program, run);
  registerSeal(program, run);
  registerExport(program, run);
  registerLockSecrets(program, run);
};

const loadGuardStack = async (options: GlobalOptions): Promise<GuardStack | undefined> => {
  if ((options.stack ?? options.settings) === undefined) return undefined;
  const { loadSettings } = await import('../operations/stack/settings.ts');
  await loadSettings(options);
  const {
    AWS_REGION: region = '',
    BATON_TABLE: table = 'baton',
    BATON_KMS_KEY: keyId = '',
  } = process.env;
  return { region, table, keyId };
};

/** `baton init`: needs no AWS, unless `--stack` asks it to fill in the guards' files. */
export const registerInit = (program: Program, runOffline: RunOffline): void => {
  program
    .command('init')
    .description(
      'create validators.yaml and the guards’ files interactively; --stack fills in the table and the KMS key',
    )
    .option('--out <file>', 'the output file', 'validators.yaml')
    .option('--add', 'add nodes or a validator to an existing file, keeping its comments')
    .option('--answers <file>', 'read the answers from JSON: {"validator": {…}} or {"node": {…}}')
    .option('--force', 'overwrite an existing file')
    .option('--yes', 'do not ask for confirmation')
    .action(
      runOffline(async (_output, options) => {
        const { init } = await import('../commands/init/init.ts');
        const { openTerminal } = await import('../io/prompt.ts');
        const stack = await loadGuardStack(program.opts());
        const { readDeployTarget } = await import('../io/samconfig.ts');
        const stackName =
          program.opts().stack ?? process.env['BATON_STACK'] ?? (await readDeployTarget()).stack;
        return init({ ...options, stack, stackName, terminal: openTerminal });
      }),
    );
};
