import { validator } from '../../../enrolment.ts';
import { advance } from '../../../unattended.ts';
import { writeAllPeers } from '../../admin.ts';
import type { ClientMachine } from '../../client-machine.ts';
import type { Deployment } from '../../deployment.ts';
import type { Plan } from '../../plan.ts';
import type { ObedientOperator } from '../operator.ts';
import { complete, waitUntil } from './persist.ts';
import type { Story } from './story.ts';

/** The procedures of docs/operations/ that add, remove, drain and replace a machine. */

const isActiveActive = ({ arrangement }: Plan): boolean => arrangement === 'active-active';
const hasRoom = ({ nodes }: Plan): boolean => nodes !== 3;
/** Baton refuses a file with one node if it has the policy `ask` or members. */
const countNeeded = (plan: Plan): number => (plan.policy === 'ask' || isActiveActive(plan) ? 2 : 1);
const canSpareNode = (plan: Plan): boolean => (plan.nodes ?? 2) > countNeeded(plan);

const findLost = ({ listed }: Deployment): ClientMachine | undefined =>
  listed.find(({ destroyed }) => destroyed);

const pickMachine = (deployment: Deployment): ClientMachine =>
  deployment.world.random.pick(deployment.listed.filter(({ destroyed }) => !destroyed));

const lose = ({ world }: Deployment, machine: ClientMachine): void => {
  world.log(`EVENT ${machine.name} is lost for good.`);
  machine.crash('it is lost');
  machine.destroyed = true;
};

/** machines.md#add-a-node, up to the guard's installation. */
const installSpare = async (operator: ObedientOperator): Promise<ClientMachine> => {
  const { deployment } = operator;
  const { spare, file, plan } = deployment;
  if (!spare) throw new TypeError('the plan has no spare machine');
  file.validators[0].nodes.push(spare.options.node);
  if (plan.policy === 'ask') writeAllPeers(deployment);
  await complete(operator, `baton node add ${spare.name}`);
  return spare;
};

const addSpare = async (operator: ObedientOperator): Promise<ClientMachine> => {
  const spare = await installSpare(operator);
  await complete(operator, 'baton apply validators.yaml');
  if (isActiveActive(operator.deployment.plan)) {
    await complete(operator, `baton gate add ${validator} ${spare.name}`);
  }
  return spare;
};

/**
 * If another machine is lost meanwhile, the operator removes that one instead. The advice that they
 * follow may remove the node first.
 */
const removeNode = (operator: ObedientOperator, machine: ClientMachine): Promise<unknown> =>
  complete(operator, () => {
    const { name, destroyed } =
      operator.deployment.machines.find((one) => one.destroyed) ?? machine;
    const isListed = operator.listedNodes.some((node) => node.name === name);
    return isListed ? `baton node remove ${name}${destroyed ? ' --gone' : ''}` : 'baton status';
  });

const addNode: Story = {
  id: 'node-add',
  fits: hasRoom,
  needs: { hasSpare: true },
  run: async (operator) => {
    const { name } = await addSpare(operator);
    if (isActiveActive(operator.deployment.plan)) return;
    const drill = `baton switchover ${validator} --to ${name} --reason "first drill"`;
    await operator.follow((await operator.type(drill)).text);
  },
};

/** The node may be the holder or a member. The refusal then says what comes first. */
const removeAnyNode: Story = {
  id: 'node-remove',
  fits: canSpareNode,
  run: async (operator) => {
    const { deployment } = operator;
    await removeNode(operator, pickMachine(deployment));
  },
};

/** on-call.md: once another node signs, remove the lost one and add a new one. */
const replaceLostMachine: Story = {
  id: 'node-gone',
  fits: ({ nodes }) => nodes !== 1,
  needs: { hasSpare: true },
  run: async (operator) => {
    const { deployment } = operator;
    const lost = findLost(deployment) ?? pickMachine(deployment);
    lose(deployment, lost);
    const hasMoved = (): boolean => !deployment.hasLease || deployment.holder !== lost;
    if (!(await waitUntil(operator, hasMoved))) return;
    // Where Baton needs two nodes, its refusal says to add one first.
    if (canSpareNode(deployment.plan)) await removeNode(operator, lost);
    if (deployment.spare) await addSpare(operator);
    await removeNode(operator, lost);
  },
};

const reboot = async ({ world }: Deployment, machine: ClientMachine): Promise<void> => {
  if (!machine.up) return;
  const downMs = world.random.between(5_000, 240_000);
  machine.shutDown(() => world.scheduler.after(downMs, 'reboot', () => machine.boot()));
  await advance(world, downMs);
};

/** maintenance.md#drain-a-machine. The operator reboots only what Baton calls safe. */
export const drainMachine = async (
  operator: ObedientOperator,
  machine: ClientMachine,
): Promise<void> => {
  const { text, json } = await operator.type(`baton drain ${machine.name} --reason kernel`);
  if ((json as { safeToReboot?: boolean } | undefined)?.safeToReboot) {
    await operator.perform(`reboot (${machine.name})`, () => reboot(operator.deployment, machine));
  } else await operator.follow(text);
  await complete(operator, `baton drain ${machine.name} --undo`);
};

const drain: Story = {
  id: 'drain',
  fits: () => true,
  run: (operator) => drainMachine(operator, pickMachine(operator.deployment)),
};

/** machines.md#replace-a-machine. */
const replaceMachine: Story = {
  id: 'replace',
  fits: hasRoom,
  needs: { hasSpare: true },
  run: async (operator) => {
    const { deployment } = operator;
    const old = findLost(deployment) ?? pickMachine(deployment);
    const added = await addSpare(operator);
    const drain = (): string =>
      `baton drain ${old.name} ${added.destroyed ? '--undo' : `--to ${added.name}`}`;
    if (!old.destroyed) await complete(operator, drain);
    await removeNode(operator, old);
  },
};

/** on-call.md#recover-without-a-standby. */
const recover: Story = {
  id: 'recover',
  fits: ({ nodes }) => nodes === 1,
  needs: { hasSpare: true },
  run: async (operator) => {
    const { deployment } = operator;
    const lost = deployment.holder;
    lose(deployment, lost);
    await advance(deployment.world, deployment.world.random.between(0, 120_000));
    await operator.look();
    const { name } = await installSpare(operator);
    await complete(operator, `baton recover ${validator} --to ${name} --reason lost --wait`);
    await removeNode(operator, lost);
  },
};

export const machineStories: readonly Story[] = [
  addNode,
  removeAnyNode,
  replaceLostMachine,
  drain,
  replaceMachine,
  recover,
];
