import { mkdirSync, rmSync } from 'node:fs';
import { validator } from '../../../enrolment.ts';
import { unmask } from '../../installer.ts';
import { parseFile } from '../../validators-file.ts';
import type { ObedientOperator } from '../operator.ts';
import { persist } from './persist.ts';
import { removeNodes } from './retirement.ts';
import type { Story } from './story.ts';

const newId = 'hub-2';

/**
 * The nodes stay, except those that are lost. The last one that has signed is the holder. An
 * active-active validator needs two.
 */
const editFile = ({ deployment }: ObedientOperator): void => {
  const { file, world, lastSigner, listed, spare, plan } = deployment;
  const kept = listed.filter(({ destroyed }) => !destroyed);
  if (spare && kept.length === 1 && plan.arrangement === 'active-active') kept.push(spare);
  const holder = kept.find((machine) => machine === lastSigner) ?? kept[0];
  const nodes = kept.map(({ options }) => options.node);
  const policy = file.validators[0]['policy'] as { onControlPlaneLoss: string };
  // Baton refuses this policy with one node.
  if (holder && kept.length === 1 && policy.onControlPlaneLoss === 'ask') {
    policy.onControlPlaneLoss = 'stop';
    holder.guardFile = { ...holder.guardFile, peers: undefined };
  }
  Object.assign(file.validators[0], { id: newId, nodes, holder: holder?.name });
  deployment.hasLease = false;
  world.replaceFirst(parseFile(file));
};

/** A guard's state belongs to its validator, and the simulated machines have one folder for it. */
const clearGuardState = ({ deployment }: ObedientOperator): void => {
  for (const { disk, guardFile } of deployment.listed) {
    disk.clear();
    const { stateDir } = guardFile.paths;
    rmSync(stateDir, { recursive: true });
    mkdirSync(stateDir);
  }
};

/** The removal of a node that is lost meanwhile asks the operator to take it out of the file. */
const addNodes = (operator: ObedientOperator): Promise<unknown> =>
  persist(operator, () => {
    const isRemoved = ({ name }: { name: string }): boolean =>
      operator.acts.some(({ text }) => text.includes(`Remove ${newId}/${name} from`));
    if (operator.deployment.listed.some(isRemoved)) editFile(operator);
    return `baton node add --all --validator ${newId}`;
  });

/** With distinct keys, the stash may have chosen another node meanwhile. That one is the holder. */
const stopOldSigner = ({ deployment }: ObedientOperator): void => {
  const { listed, lastSigner, file, world } = deployment;
  const signer = listed.find((machine) => machine === lastSigner && machine.canSign());
  if (!signer) return;
  signer.systemd.stop();
  file.validators[0]['holder'] = signer.name;
  world.checker.publish(signer.id, 1);
};

/** docs/operations/keys.md#rename-a-validator. */
export const rename: Story = {
  id: 'rename',
  fits: () => true,
  needs: { hasSpare: true },
  run: (operator) =>
    operator.planStop(async () => {
      const { deployment, environment } = operator;
      const { hasLease, model, network } = deployment;
      if (!hasLease) await persist(operator, `baton gate close ${validator}`);
      await persist(operator, `baton retire ${validator}`);
      await removeNodes(operator);
      editFile(operator);
      clearGuardState(operator);
      deployment.listed.forEach(unmask);
      await addNodes(operator);
      for (const machine of deployment.listed) {
        if (machine.up && machine.runsOnStandby) deployment.startByHand(machine, 'start');
      }
      const keyFile = environment.write('key', network.keyFile ?? network.key);
      const raw = model.kind === 'systemd' || model.hasDistinctKeys ? ' --raw' : '';
      await persist(operator, `baton seal ${newId} --key-file ${keyFile}${raw}`);
      const statement = `"The key was only ever on the nodes of ${validator}."`;
      const { text } = await persist(operator, () => {
        stopOldSigner(operator);
        return `baton apply validators.yaml --attest ${statement}`;
      });
      deployment.hasLease = hasLease;
      await operator.follow(text);
    }),
};
