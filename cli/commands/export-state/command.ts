import { chainNotSeen, collect, type Program, type Run } from '../../operations/action.ts';

export const registerExportState = (program: Program, run: Run): void => {
  program
    .command('export-state <validator>')
    .description(
      'print a state file for another signer, covering all that may have been signed; needs baton retire --stop first, or a closed arbiter',
    )
    .requiredOption(
      '--format <name>',
      'cometbft, tmkms, horcrux (threshold mode), horcrux-single or eip3076, depending on the chain',
    )
    .option(
      '--key <public-key>',
      'export only this Ethereum key, which has left the set, while the others keep signing; repeatable',
      collect,
    )
    .option(...chainNotSeen)
    .action(
      run(async (context, validator, options) => {
        const { exportState } = await import('./export-state.ts');
        return exportState(context, validator, options);
      }),
    );
};
