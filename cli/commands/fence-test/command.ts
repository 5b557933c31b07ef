import type { Program, Run } from '../../operations/action.ts';

export const registerFenceTest = (program: Program, run: Run): void => {
  program
    .command('fence-test [validator]')
    .description('test the SSM and power fences without stopping anything')
    .option('--node <node>', 'test only this node, given by name or id')
    .action(
      run(async (context, validator, options) => {
        const { fenceTest } = await import('./fence-test.ts');
        return fenceTest(context, validator, options);
      }),
    );
};
