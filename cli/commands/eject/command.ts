import { collect, type Program, type RunOffline } from '../../operations/action.ts';

const questionsHelp = `
At a terminal, eject asks for the stack's Region, an alert email, an RPC
endpoint and a validator. --region, --email, --rpc and --validator give the
answers, and --stack names the stack.`;

export const registerEject = (program: Program, runOffline: RunOffline): void => {
  program
    .command('eject [folder]')
    .description(
      'write the stack for `sam deploy`, the guard and a first validators.yaml into a folder (default: baton-stack)',
    )
    .option('--email <address>', 'where the stack sends alerts')
    .option('--rpc <url>', 'an endpoint of the chain; repeatable', collect)
    .option('--validator <address>', 'with --rpc: an address, key or name; repeatable', collect)
    .option(
      '--force',
      'update a folder that eject wrote before; your samconfig.toml and validators.yaml stay',
    )
    .addHelpText('after', questionsHelp)
    .action(
      runOffline(async (output, folder, options) => {
        const { eject } = await import('./eject.ts');
        return eject(output, folder ?? 'baton-stack', { ...options, ...program.opts() });
      }),
    );
};
