import { describe, expect, test } from 'vitest';
import { Command } from '../../../../adapters/aws/fencing/ssm-command.ts';
import { adoptTable } from '../../../../cli/commands/adopt-table/adopt-table.ts';
import { retire } from '../../../../cli/commands/retire/retire.ts';
import { undo } from '../../../../cli/commands/undo/undo.ts';
import { failover } from '../../../../cli/operations/move/failover.ts';
import { createClients } from '../cloud/clients.ts';
import { validator } from '../enrolment.ts';
import { unitName } from '../operator/systemd.ts';
import { jo, robin, toCaller } from '../operators.ts';
import { advance } from '../unattended.ts';
import { SimEnvironment } from './environment.ts';
import { driverNames, models } from './models.ts';
import type { Deployment } from './deployment.ts';
import type { Plan } from './plan.ts';
import { settle, withDeployment } from './simulate.ts';

/** A holder that has given up its term gets another, although only that term can start its client. */

/** A stopped Lightning node shows nothing, so its silence cannot be confirmed. */
const yes = { yes: true, chainNotSeen: true };

type Procedure = (environment: SimEnvironment, deployment: Deployment) => Promise<unknown>;

const procedures: Readonly<Record<string, Procedure>> = {
  'retire --stop and undo': async (environment, { world, model, holder }) => {
    const caller = toCaller(jo, world.operators.newProcess());
    const { ssm } = createClients(world.wire, world.services, caller);
    const fence = new Command({ client: ssm, document: 'baton-fence', deliverySeconds: 30 });
    const options = { ...yes, stop: true, openFence: async () => fence };
    await environment.type(jo, (context) => retire(context, validator, options));
    await advance(world, 60_000);
    await environment.eventually(
      () => environment.type(jo, (context) => undo(context, validator, yes)),
      20_000,
    );
    if (!model.hasDistinctKeys) return;
    // Baton would start the client too, so the operator unmasks each unit when the status asks.
    holder.guardMasked = false;
    holder.startGuard();
    await environment.eventually(async () => {
      const { validators } = await environment.readStatus();
      expect(JSON.stringify(validators)).toContain(`systemctl unmask ${unitName}`);
    }, 20_000);
    holder.nodeMasked = false;
  },
  'a restored table': async (environment, { world, machines, file, nowMs }) => {
    world.table.restore(world.table.copy(), nowMs);
    for (const machine of machines) machine.restartGuard();
    await advance(world, 60_000);
    const path = environment.write('validators.yaml', JSON.stringify(file));
    await environment.eventually(
      () => environment.type(jo, (context) => adoptTable(context, path, yes)),
      20_000,
    );
  },
};

describe.each(Object.entries(procedures))('after %s', (_, procedure) => {
  test.each(driverNames)('the holder of %s signs again', (name) => {
    const plan: Plan = {
      model: models[name],
      seed: 1,
      setup: 'approve',
      policy: 'hold',
      hosting: 'ec2',
      attester: 'absent',
      pace: { loadMs: 100, replayMs: 0, stopMs: 100, adminMs: 10 },
      steps: [],
    };
    return withDeployment(plan, async (deployment) => {
      const { world, network, holder } = deployment;
      const environment = new SimEnvironment(deployment);
      deployment.boot();
      expect(await settle(deployment)).toBe(true);
      deployment.approvers.pop();
      await procedure(environment, deployment);
      expect(await environment.findSigners()).toEqual([]);
      deployment.approvers.push('honest');
      const options = { kind: 'failover', to: holder.name, reason: 'Back.', wait: true } as const;
      const move = () =>
        environment.type(robin, (context) => failover(context, validator, options));
      // A client that Baton has just started must first catch up.
      if ((await move()).exitCode) await advance(world, 60_000).then(move);
      await settle(deployment);
      expect(await environment.findSigners()).toEqual([holder.name]);
      expect([world.violations, network.countConflicts()]).toEqual([[], 0]);
    });
  });
});
