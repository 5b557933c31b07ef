import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { hashJson } from '../../../core/canonical.ts';
import type { NodeConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import {
  describeFences,
  listFailedFences,
  listRequiredFences,
} from '../../../core/fleet/fence-test.ts';
import { listDifferentSettings } from '../../../core/guard/settings-digest.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import { apply } from '../../operations/apply/apply.ts';
import { fenceTest } from '../../operations/fence-test/fence-test.ts';
import { addNodes, type AddOptions } from '../../operations/nodes/add.ts';
import { listNodesToAdd } from '../../operations/nodes/is-added.ts';
import { describeNodes, isDescribed } from './describe.ts';
import {
  hasBegunEnrolment,
  readConfig,
  reportResult,
  type Phase,
  type Setup,
  formatRerun,
  needsSingleOperator,
  readFileConfig,
  requireStackConsent,
} from './phase.ts';
import { setStackParameter } from './stack-parameter.ts';
import { hasUnboundStandby, prepareStandbys } from './standby-clients.ts';
import { requireSupported } from './supported.ts';
import { Survey } from './survey.ts';
import { migrateGuardFiles } from '../../operations/nodes/migrate-files.ts';

/** The phases in which the validator keeps signing with its own key, and Baton has none. */

/** These phases are for a validator that still signs with its own key. */
export const isPast = async (setup: Setup): Promise<boolean> =>
  setup.outage.isOngoing || hasBegunEnrolment(setup);

/** A node's role and its guard both depend on the custody, which the file may have changed since. */
const areNodesAdded = async (setup: Setup): Promise<boolean> => {
  const { context } = setup;
  const config = await readFileConfig(setup);
  if ((await listNodesToAdd(context, config)).length > 0) return false;
  const reports = await Promise.all(
    config.nodes.map(({ id }) => context.records.readReport(config.id, id)),
  );
  return !reports.some((report) =>
    listDifferentSettings(config, report?.build ?? '').includes('custody'),
  );
};

export const describePhase: Phase = {
  title: 'Describe the nodes',
  change:
    'Checks your sign-in and, through SSH, the machines. Copies Node to those that lack it, and writes the nodes into the files of this folder.',
  // Files that an operator has written or edited are checked too, until the guards are installed.
  isDone: async (setup) => {
    if (await isPast(setup)) return true;
    return (await isDescribed(setup.options.file, setup.validator)) && areNodesAdded(setup);
  },
  run: (setup) => {
    const { context, validator, options, answers } = setup;
    const { openHost, review } = new Survey(setup);
    return describeNodes(context, { validator, file: options.file, answers, openHost, review });
  },
};

/** EC2 needs a moment to show the machine its new role. */
const restartAgentScript =
  'sleep 10; systemctl restart amazon-ssm-agent || snap restart amazon-ssm-agent';

const restartAgent = ({ hosts }: Setup, { name }: NodeConfig): Promise<boolean> =>
  hosts
    .open(name)
    .run(restartAgentScript, { action: 'restarting the SSM agent' })
    .then(() => true, logAndReturn(`Restarting the SSM agent of ${name}`, false));

export const addPhase: Phase = {
  title: 'Install the guards',
  change:
    'Gives each machine an IAM role and a guard. The validator keeps signing, and a standby may restart.',
  isDone: async (setup) => (await isPast(setup)) || areNodesAdded(setup),
  run: async (setup) => {
    const { context, validator, answers } = setup;
    const options: AddOptions = {
      ...setup.options,
      validator,
      all: true,
      restartAgent: (node) => restartAgent(setup, node),
      openHost: (node) => setup.hosts.open(node),
      confirm: async () => {
        if (answers || (await context.confirm('Continue?'))) return;
        throw new BatonError('ApprovalInvalid', 'no guard was installed: it was not confirmed', {
          reason: 'NotConfirmed',
          fix: `Correct ${setup.options.file} if need be, then answer yes at a terminal: ${formatRerun(setup)}`,
        });
      },
    };
    const result = await addNodes(context, [], options);
    // On success its lines advise on steps that the next phases take.
    if (result.exitCode !== exitCodes.done) reportResult(setup, result);
    // A script may still read the complete files.
    if (answers) return;
    const [summary] = await migrateGuardFiles(options.file, await readFileConfig(setup));
    if (summary) context.output.progress(summary);
  },
};

export const preparePhase: Phase = {
  title: 'Prepare',
  change:
    'Puts each standby under its guard, which may restart it, and stores the nodes in the stack.',
  isDone: async (setup) => {
    if (await isPast(setup)) return true;
    const config = await readFileConfig(setup);
    const { monitored } = setup.context.records;
    const stored = await monitored.read(setup.validator);
    return (
      stored?.hash === hashJson(config) &&
      (await monitored.list()).includes(setup.validator) &&
      !(await needsSingleOperator(setup, config)) &&
      !(await hasUnboundStandby(setup, config))
    );
  },
  run: async (setup) => {
    const { context, validator, options } = setup;
    const config = await readFileConfig(setup);
    requireSupported(config);
    if (await needsSingleOperator(setup, config)) {
      const question =
        'With SingleOperator=true, one person can approve their own requests, for every validator of this stack. Set it?';
      await requireStackConsent(setup, 'single-operator', question);
      await setStackParameter(setup, 'SingleOperator', 'true');
    }
    await prepareStandbys(setup, config);
    const prepare = { prepare: true, only: validator, isConfirmed: true, testsFences: true };
    reportResult(setup, await apply(context, options.file, prepare));
  },
};

/** As for the hand-over, a provider's switch may be confirmed later. */
const areFencesTested = async (setup: Setup): Promise<boolean> => {
  const { fenceTests, clock } = setup.context;
  const config = await readConfig(setup);
  // The arbiter decides each signature, so no member is ever fenced.
  if (config.custody === 'gate') return true;
  const record = await fenceTests.read(config.id);
  const failed = listFailedFences(listRequiredFences(config), record);
  return failed.length > 0
    ? failed.every(({ code }) => code === 'PowerUnconfirmed')
    : describeFences({ config, record }, clock.epochMs()).ok;
};

export const fencesPhase: Phase = {
  title: 'Test the fences',
  change: 'Checks each way to stop a machine from signing. It stops nothing.',
  isDone: async (setup) => (await isPast(setup)) || areFencesTested(setup),
  run: async (setup) => {
    const result = await fenceTest(setup.context, setup.validator, {});
    const exitCode = (await areFencesTested(setup)) ? exitCodes.done : exitCodes.notFit;
    const lines = result.json.ok ? ['Every fence works.'] : result.lines;
    reportResult(setup, { ...result, lines, exitCode });
  },
};
