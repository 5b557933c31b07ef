import type { Program, Run } from '../../operations/action.ts';

export const registerApply = (program: Program, run: Run): void => {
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
      '--relaunched',
      'the chain has restarted at a lower height: inherit no watermark from a former id of the key',
    )
    .option(
      '--reclaim <validators>',
      'enrol keys that were exported under these ids and are fenced in the other stack, comma-separated',
    )
    .action(
      run(async (context, file, options) => {
        if (options.wait ?? options.identity ?? options.recoveryCopy ?? options.withoutRecovery) {
          const { applyAndWait } = await import('../../operations/hand-over/apply-and-wait.ts');
          return applyAndWait(context, file, options);
        }
        const { apply } = await import('../../operations/apply/apply.ts');
        return apply(context, file, options);
      }),
    );
};
