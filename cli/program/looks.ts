import type { Command } from 'commander';
import { flag, option, type Run, type RunHere } from './action.ts';

/** Commands that look, test and keep records. */

const registerStatus = (program: Command, run: Run): void => {
  const looking = program
    .command('status [validator]')
    .description('what is broken and since when, who may sign, and what to do next')
    .option('--all', 'list every validator of a large fleet, also those that are well')
    .option(
      '--watch',
      'look again every two seconds until interrupted; without a terminal, and with --json, print only changes',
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
    .description('whether a failover could go well now: every precondition, each with its fix')
    .option('--all', 'list the checks that are ok too')
    .option('--vault', 'look for the sealed keys too; only a custodian may');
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
    .description(
      'every attempt to fail over: who asked, who answered, how it ended, how long nobody signed',
    )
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
      'how long it took until a new holder signed: failovers and drills, against an objective and the time before',
    )
    .option('--days <number>', 'how many days, at most 365; Step Functions remembers 90', '30')
    .option('--objective <seconds>', 'within which a new holder is to sign', '45');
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
    .description(
      'everything that is known of one execution, in one file whose records are chained by hashes',
    )
    .option('--out <file>', 'where to; EXECUTION.bundle.jsonl in this folder when not given')
    .option('--force', 'write over a file that is there');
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
    .description(
      'send a test message to whom alerts reach, then acknowledge it with the code that it shows',
    )
    .option('--ack <code>', 'the code in the message: alerts have reached you')
    .option('--wait', 'wait for what each destination of the relay makes of it')
    .option(
      '--status',
      'the newest test: who has acknowledged it, which destinations took it; sends nothing',
    );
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
    .description('whether each fence that acts on a machine would work now; stops nothing')
    .option('--node <node>', 'of this node alone, by name or id');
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
      'what an execution did and why, step by step; or `explain policy VALIDATOR`, `explain gates VALIDATOR`: how a failover would be judged now',
    )
    .action(
      run(async (context, name, of) => {
        const { explainAny } = await import('../commands/explain-policy.ts');
        return explainAny(context, name ?? '', of);
      }),
    );
  const verifying = program
    .command('verify-bundle <file>')
    .description('whether a bundle is whole and agrees with itself; needs no AWS')
    .option('--expect <hash>', 'the last hash that baton bundle printed');
  verifying.action(
    runHere(async (_output, file = '') => {
      const { verifyBundle } = await import('../commands/verify-bundle.ts');
      return verifyBundle(file, verifying.opts<{ expect?: string }>());
    }),
  );
};
