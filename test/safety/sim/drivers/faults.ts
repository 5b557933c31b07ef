import type { ServiceName } from '../faults/service-outages.ts';
import type { Prng } from '../prng.ts';
import type { ClientMachine } from './client-machine.ts';
import type { Deployment } from './deployment.ts';
import type { ClientEvent } from './events.ts';

/** What random runs add to the ordinary events: faults of AWS, and an operator at the machine. */

const services: readonly ServiceName[] = ['dynamo', 'kms', 'ssm', 'ec2', 'sfn', 'lambda', 'sns'];
/** Long enough for a verdict, an approval, the fence's deadline and an attestation. */
const longOutageMs = 480_000;

/** Short times are as likely as long ones, because they meet other races. */
const drawLength = (random: Prng, maxMs: number): number =>
  random.between(0, random.pick([1_000, 15_000, maxMs, maxMs]));

/** Except under policy `hold`, the holder gives up its key whenever its lease runs out. */
const allowLapses = (deployment: Deployment, count: number): void => {
  if (deployment.world.config.policy.onControlPlaneLoss !== 'hold') deployment.extraStarts += count;
};

const cutOff = (machine: ClientMachine, deployment: Deployment, lengthMs: number): void => {
  const { world } = deployment;
  const fault = world.random.pick(['cutAws', 'cutAws', 'cutAwsOut', 'cutAwsIn'] as const);
  world.injectFault(machine.id, fault, lengthMs);
  deployment.after(lengthMs, () => world.log(`${machine.name} reaches AWS again.`));
};

const crashUntil = (machine: ClientMachine, deployment: Deployment, untilMs: number): void => {
  if (machine.process.stage !== 'down') {
    deployment.extraStarts += 1;
    // A client that is back within a tick misses no duty, and has failed all the same.
    deployment.noteClientDown(machine);
  }
  machine.process.end('crash', 1);
  if (deployment.nowMs >= untilMs) return;
  const waitMs = deployment.world.random.between(200, 4_000);
  deployment.after(waitMs, () => crashUntil(machine, deployment, untilMs));
};

export const isolation: ClientEvent = {
  id: 'isolation',
  title: 'A node is cut off from AWS for a whole failover',
  begin: (machine, deployment) => cutOff(machine, deployment, longOutageMs),
};

/** It matters only under policy `ask`. */
export const peersCut: ClientEvent = {
  id: 'peers-cut',
  title: 'A guard is cut off from the other guards',
  begin: ({ name }, deployment) => {
    const lengthMs = drawLength(deployment.world.random, 130_000);
    deployment.peerLink.cut(name, deployment.nowMs + lengthMs);
    deployment.after(lengthMs);
  },
};

export const awsFaults: readonly ClientEvent[] = [
  {
    id: 'aws-cut',
    title: 'A node is cut off from AWS',
    begin: (machine, deployment) =>
      cutOff(machine, deployment, drawLength(deployment.world.random, 130_000)),
  },
  {
    id: 'service-down',
    title: 'One service of AWS is down, or all are',
    begin: (_, deployment) => {
      const { world } = deployment;
      const { random } = world;
      const lengthMs = Math.round(drawLength(random, 130_000));
      const kind = random.pick(['down', 'errors'] as const);
      const struck = random.pick([services, ['dynamo'], ['kms'], [random.pick(services)]] as const);
      for (const service of struck) world.takeAway(service, lengthMs, kind);
      deployment.after(lengthMs);
    },
  },
  {
    id: 'requests-dropped',
    title: 'AWS loses or refuses half of all requests',
    begin: (_, deployment) => {
      const { world } = deployment;
      const lengthMs = Math.round(drawLength(world.random, 130_000));
      for (const service of services) world.takeAway(service, lengthMs, 'brownout');
      allowLapses(deployment, Math.floor(lengthMs / world.config.timing.leaseMs));
      deployment.after(lengthMs);
    },
  },
];

/** Each can keep a holder down until it is replaced. */
export const lastingFaults: readonly ClientEvent[] = [
  {
    id: 'operator-stop',
    title: 'systemctl stop, and a start later',
    begin: (machine, deployment) => {
      machine.systemd.stop();
      deployment.startClientAfter(drawLength(deployment.world.random, 300_000), machine);
    },
  },
  {
    id: 'crash-loop',
    title: 'The client keeps crashing',
    begin: (machine, deployment) => {
      const lengthMs = deployment.world.random.between(10_000, 300_000);
      crashUntil(machine, deployment, deployment.nowMs + lengthMs);
    },
  },
  {
    id: 'operator-failover',
    title: 'baton failover',
    needsApprover: true,
    begin: (_, deployment) => {
      deployment.world.startByOperator('failover', 0);
      deployment.after(0);
    },
  },
];

export const movesByHand: readonly ClientEvent[] = [
  {
    id: 'operator-switchover',
    title: 'baton switchover',
    needsApprover: true,
    begin: (_, deployment) => {
      deployment.world.startByOperator('switchover', 0);
      deployment.after(0);
    },
  },
  {
    id: 'operator-in-place',
    title: 'baton switchover --in-place',
    needsApprover: true,
    begin: (_, deployment) => deployment.requestTermInPlace(),
  },
];

export const quickCommands: readonly ClientEvent[] = [
  {
    id: 'operator-kill',
    title: 'systemctl kill',
    begin: ({ systemd }, { world }) =>
      systemd.kill(world.random.pick(['SIGKILL', 'SIGTERM'] as const)),
  },
  {
    id: 'operator-kill-restart',
    title: 'A kill and systemctl restart, in one line',
    begin: (machine, deployment) => {
      machine.systemd.kill();
      deployment.startByHand(machine, 'restart');
    },
  },
  {
    id: 'operator-kill-stop',
    title: 'A kill, systemctl stop, and a start later',
    begin: (machine, deployment) => {
      const { random } = deployment.world;
      machine.systemd.kill();
      deployment.after(random.between(0, 500), () => {
        machine.systemd.stop();
        deployment.extraStarts += 1;
        deployment.startClientAfter(drawLength(random, 60_000), machine);
      });
    },
  },
];

export const machineLoss: ClientEvent = {
  id: 'machine-lost',
  title: 'A machine is lost for good',
  begin: (machine, deployment) => {
    machine.crash('it is lost');
    machine.destroyed = true;
    deployment.replaceLost(machine);
  },
};

export const faults: readonly ClientEvent[] = [
  isolation,
  ...awsFaults,
  ...lastingFaults,
  ...movesByHand,
  ...quickCommands,
  machineLoss,
];
