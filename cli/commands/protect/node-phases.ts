import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { hashJson } from '../../../core/canonical.ts';
import type { NodeConfig } from '../../../core/config/config.ts';
import {
  describeFences,
  listFailedFences,
  listRequiredFences,
} from '../../../core/fleet/fence-test.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import { apply } from '../../operations/apply/apply.ts';
import { fenceTest } from '../../operations/fence-test/fence-test.ts';
import { addNodes, type AddOptions } from '../../operations/nodes/add.ts';
import { discoverNode } from '../../operations/nodes/discover.ts';
import { Ejected } from '../../operations/nodes/ejected.ts';
import { listNodesToAdd } from '../../operations/nodes/is-added.ts';
import { readSingleOperator } from '../../operations/single-operator.ts';
import type { OpenHost } from './describe-survey.ts';
import { describeNodes, isDescribed } from './describe.ts';
import {
  hasBegunEnrolment,
  readConfig,
  reportResult,
  requireConsent,
  type Phase,
  type Setup,
} from './phase.ts';
import { setStackParameter } from './stack-parameter.ts';
import { startStandbyClients } from './standby-clients.ts';

/** The phases in which the validator keeps signing with its own key, and Baton has none. */

export const describePhase: Phase = {
  title: 'Describe the nodes',
  change:
    'Reads the machines through SSH, copies Node to those that lack it, and writes the nodes into the files of this folder.',
  isDone: async (setup) =>
    (await hasBegunEnrolment(setup)) || isDescribed(setup.options.file, setup.validator),
  run: ({ context, validator, options: { file, from }, answers, hosts }) => {
    let ejected: Ejected | undefined;
    const progress = (line: string): void => context.output.progress(line);
    const openHost: OpenHost = (node, destination) => {
      ejected ??= new Ejected(from);
      const deps = { ejected, progress };
      const host = hosts.open(node, destination);
      return { discover: (chain) => discoverNode(host, chain, deps) };
    };
    return describeNodes(context, { validator, file, answers, openHost });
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
  isDone: async (setup) => {
    if (await hasBegunEnrolment(setup)) return true;
    return (await listNodesToAdd(setup.context, await readConfig(setup))).length === 0;
  },
  run: async (setup) => {
    const { context, validator, answers } = setup;
    const options: AddOptions = {
      ...setup.options,
      validator,
      all: true,
      restartAgent: (node) => restartAgent(setup, node),
      openHost: (node) => setup.hosts.open(node),
      yes: answers !== undefined,
    };
    reportResult(setup, await addNodes(context, [], options));
  },
};

const needsSingleOperator = async (setup: Setup): Promise<boolean> => {
  const { context } = setup;
  const { approvers } = (await readConfig(setup)).policy;
  const role = `/${context.stackReader.stack}-operator`;
  return approvers.some((name) => name.endsWith(role)) && !(await readSingleOperator(context));
};

export const preparePhase: Phase = {
  title: 'Prepare',
  change: 'Stores the nodes in the stack. Nothing can move yet.',
  isDone: async (setup) => {
    if (await hasBegunEnrolment(setup)) return true;
    const { monitored } = setup.context.records;
    const stored = await monitored.read(setup.validator);
    return (
      stored?.hash === hashJson(await readConfig(setup)) &&
      (await monitored.list()).includes(setup.validator) &&
      !(await needsSingleOperator(setup))
    );
  },
  run: async (setup) => {
    const { context, validator, options } = setup;
    if (await needsSingleOperator(setup)) {
      const question =
        'With SingleOperator=true, one person can approve their own requests, for every validator of this stack. Set it?';
      await requireConsent(setup, 'single-operator', question);
      await setStackParameter(setup, 'SingleOperator', 'true');
    }
    await startStandbyClients(setup);
    const prepare = { prepare: true, only: validator, isConfirmed: true, testsFences: true };
    reportResult(setup, await apply(context, options.file, prepare));
  },
};

/** As for the hand-over, a provider's switch may be confirmed later. */
const areFencesTested = async (setup: Setup): Promise<boolean> => {
  const { fenceTests, clock } = setup.context;
  const config = await readConfig(setup);
  const record = await fenceTests.read(config.id);
  const failed = listFailedFences(listRequiredFences(config), record);
  return failed.length > 0
    ? failed.every(({ code }) => code === 'PowerUnconfirmed')
    : describeFences({ config, record }, clock.epochMs()).ok;
};

export const fencesPhase: Phase = {
  title: 'Test the fences',
  change: 'Checks each way to stop a machine from signing. It stops nothing.',
  isDone: async (setup) => (await hasBegunEnrolment(setup)) || areFencesTested(setup),
  run: async (setup) => {
    const result = await fenceTest(setup.context, setup.validator, {});
    const exitCode = (await areFencesTested(setup)) ? exitCodes.done : exitCodes.notFit;
    reportResult(setup, { ...result, exitCode });
  },
};
