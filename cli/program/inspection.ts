import { Option } from 'commander';
import type { Program, Run, RunOffline } from '../operations/action.ts';

/** Commands that inspect, test and keep records. */

const registerStatus = (program: Program, run: Run): void => {
  program
    .command('status [validator]')
    .description('show who may sign, what is broken, and what to do next')
    .option('--all', 'in a large fleet, list healthy validators too')
    .option(
      '--watch',
      'refresh every two seconds; with --json or without a terminal, print only changes',
    )
    .action(
      run(async (context, validator, { watch = false, all = false }) => {
        const { watchStatus } = await import('../commands/status/watch.ts');
        const { status } = await import('../commands/status/status.ts');
        return (watch ? watchStatus : status)(context, validator, all);
      }),
    );
};

const registerDoctor = (program: Program, run: Run): void => {
  program
    .command('doctor [validator]')
    .description('check that a failover could succeed now, and show how to fix each problem')
    .option('--all', 'list passed checks too')
    .option('--vault', 'also check the sealed keys (custodians only)')
    .option(
      '--file <file>',
      'compare this file with the stored configuration (default: ./validators.yaml, if it exists)',
    )
    .addOption(
      new Option(
        '--self-test',
        'test the deployed stack with a throwaway validator and key',
      ).conflicts(['vault', 'file']),
    )
    .action(
      run(async (context, validator, options) => {
        if (options.selfTest) {
          const { selfTest } = await import('../commands/doctor/self-test/self-test.ts');
          return selfTest(context, validator);
        }
        const { doctor } = await import('../commands/doctor/doctor.ts');
        return doctor(context, validator, options);
      }),
    );
};

const registerHistory = (program: Program, run: Run): void => {
  program
    .command('history <validator>')
    .description('list recent failovers with their requester, approvers, result and downtime')
    .option('--last <number>', 'how many failovers to list, at most 50', '5')
    .action(
      run(async (context, validator, options) => {
        const { history } = await import('../commands/history/history.ts');
        return history(context, validator, options);
      }),
    );
};

const registerReport = (program: Program, run: Run): void => {
  program
    .command('report [validator]')
    .description(
      'compare the recovery times of failovers and drills with an objective and with the previous period',
    )
    .option(
      '--days <number>',
      'the period, at most 365; Step Functions keeps details for 90 days',
      '30',
    )
    .option('--objective <seconds>', 'the target time until a new holder signs', '45')
    .action(
      run(async (context, validator, options) => {
        const { report } = await import('../commands/report/report.ts');
        return report(context, validator, options);
      }),
    );
};

const registerBundle = (program: Program, run: Run): void => {
  program
    .command('bundle <execution>')
    .description('save all records of one execution in a hash-chained file')
    .option('--out <file>', 'the output file (default: EXECUTION.bundle.jsonl)')
    .option('--force', 'overwrite an existing file')
    .action(
      run(async (context, execution, options) => {
        const { bundle } = await import('../commands/bundle/bundle.ts');
        return bundle(context, execution, options);
      }),
    );
};

const registerAlertTest = (program: Program, run: Run): void => {
  program
    .command('alert-test')
    .description('send a test alert, or acknowledge one')
    .option('--ack <code>', 'acknowledge the test with the code from its message')
    .option('--wait', 'wait for the result of each relay destination')
    .option('--status', 'show the result of the latest test without sending one')
    .action(
      run(async (context, options) => {
        const { alertTest } = await import('../commands/alert-test/alert-test.ts');
        return alertTest(context, options);
      }),
    );
};

const registerFenceTest = (program: Program, run: Run): void => {
  program
    .command('fence-test [validator]')
    .description('test the SSM and power fences without stopping anything')
    .option('--node <node>', 'test only this node, given by name or id')
    .action(
      run(async (context, validator, options) => {
        const { fenceTest } = await import('../commands/fence-test/fence-test.ts');
        return fenceTest(context, validator, options);
      }),
    );
};

export const registerInspection = (program: Program, run: Run, runOffline: RunOffline): void => {
  registerStatus(program, run);
  registerDoctor(program, run);
  registerHistory(program, run);
  registerReport(program, run);
  registerBundle(program, run);
  registerAlertTest(program, run);
  registerFenceTest(program, run);
  program
    .command('explain <execution> [validator]')
    .description(
      'show each step of an execution, or of a validator’s last one; `explain policy VALIDATOR` shows whether a failover would be allowed now, and `explain gates VALIDATOR` each of its preconditions',
    )
    .action(
      run(async (context, name, validator) => {
        const { runExplain } = await import('../commands/explain/policy.ts');
        return runExplain(context, name, validator);
      }),
    );
  program
    .command('verify-bundle <file>')
    .description('check offline that a bundle is complete and consistent')
    .option('--expect <hash>', 'the last hash that baton bundle printed')
    .action(
      runOffline(async (_output, file, options) => {
        const { verifyBundle } = await import('../commands/verify-bundle/verify-bundle.ts');
        return verifyBundle(file, options);
      }),
    );
};
