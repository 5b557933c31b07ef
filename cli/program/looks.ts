import type { Command } from 'commander';
import { flag, option, type Run, type RunHere } from './action.ts';

/** Commands that look, test and keep records. */

const registerStatus = (program: Command, run: Run): void => {
  const looking = program
    .command('status [validator]')
    .description('show who may sign, what is broken, and what to do next')
    .option('--all', 'in a large fleet, list healthy validators too')
    .option(
      '--watch',
      'refresh every two seconds; with --json or without a terminal, print only changes',
    );
  looking.action(
    run(async (context, name) => {
      const { watchStatus } = await import('../commands/status-watch.ts');
      const { status } = await import('../commands/status.ts');
      return (flag(looking, 'watch') ? watchStatus : status)(context, name, flag(looking, 'all'));
    }),
  );
};

const registerDoctor = (program: Command, run: Run): void => {
  const examining = program
    .command('doctor [validator]')
    .description('check that a failover could succeed now, and show how to fix each problem')
    .option('--all', 'list passed checks too')
    .option('--vault', 'also check the sealed keys (custodians only)');
  examining.action(
    run(async (context, name) => {
      const { doctor } = await import('../commands/doctor.ts');
      return doctor(context, name, {
        vault: flag(examining, 'vault'),
        all: flag(examining, 'all'),
      });
    }),
  );
};

const registerHistory = (program: Command, run: Run): void => {
  const telling = program
    .command('history <validator>')
    .description('list recent failovers with their requester, approvers, result and downtime')
    .option('--last <number>', 'how many, at most 50', '5');
  telling.action(
    run(async (context, name) => {
      const { history } = await import('../commands/history.ts');
      return history(context, name ?? '', { last: option(telling, 'last') ?? '' });
    }),
  );
};

const registerReport = (program: Command, run: Run): void => {
  const reporting = program
    .command('report [validator]')
    .description(
      'compare the recovery times of failovers and drills with an objective and with the previous period',
    )
    .option(
      '--days <number>',
      'the period, at most 365; Step Functions keeps details for 90 days',
      '30',
    )
    .option('--objective <seconds>', 'the target time until a new holder signs', '45');
  reporting.action(
    run(async (context, name) => {
      const { report } = await import('../commands/report.ts');
      return report(context, name, {
        days: option(reporting, 'days') ?? '',
        objective: option(reporting, 'objective') ?? '',
      });
    }),
  );
};

const registerBundle = (program: Command, run: Run): void => {
  const bundling = program
    .command('bundle <execution>')
    .description('save all records of one execution in a hash-chained file')
    .option('--out <file>', 'the output file (default: EXECUTION.bundle.jsonl)')
    .option('--force', 'overwrite an existing file');
  bundling.action(
    run(async (context, name) => {
      const { bundle } = await import('../commands/bundle.ts');
      const out = option(bundling, 'out');
      return bundle(context, name ?? '', {
        force: flag(bundling, 'force'),
        ...(out === undefined ? {} : { out }),
      });
    }),
  );
};

const registerAlertTest = (program: Command, run: Run): void => {
  const testing = program
    .command('alert-test')
    .description('send a test alert, or acknowledge one')
    .option('--ack <code>', 'acknowledge the test with the code from its message')
    .option('--wait', 'wait for the result of each relay destination')
    .option('--status', 'show the result of the latest test without sending one');
  testing.action(
    run(async (context) => {
      const { alertTest } = await import('../commands/alert-test.ts');
      const ack = option(testing, 'ack');
      const { wait, status: shown } = testing.opts<{ wait?: true; status?: true }>();
      return alertTest(context, {
        wait: wait === true,
        status: shown === true,
        ...(ack === undefined ? {} : { ack }),
      });
    }),
  );
};

const registerFenceTest = (program: Command, run: Run): void => {
  const testing = program
    .command('fence-test [validator]')
    .description('test the SSM and power fences without stopping anything')
    .option('--node <node>', 'test only this node, given by name or id');
  testing.action(
    run(async (context, name) => {
      const { fenceTest } = await import('../commands/fence-test.ts');
      const node = option(testing, 'node');
      return fenceTest(context, name, node === undefined ? {} : { node });
    }),
  );
};

export const registerLooks = (program: Command, run: Run, runHere: RunHere): void => {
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
      'show what an execution did and why; `explain policy` and `explain gates` show how Baton would assess a failover now',
    )
    .action(
      run(async (context, name, of) => {
        const { explainAny } = await import('../commands/explain-policy.ts');
        return explainAny(context, name ?? '', of);
      }),
    );
  const verifying = program
    .command('verify-bundle <file>')
    .description('check offline that a bundle is complete and consistent')
    .option('--expect <hash>', 'the last hash that baton bundle printed');
  verifying.action(
    runHere(async (_output, file = '') => {
      const { verifyBundle } = await import('../commands/verify-bundle.ts');
      return verifyBundle(file, verifying.opts<{ expect?: string }>());
    }),
  );
};
