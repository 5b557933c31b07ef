import assert from 'node:assert/strict';
import { waitForSigners } from '../../../support/life-cycle/check.ts';
import type { Environment, FleetStatus, MachineEvent } from '../../../support/life-cycle/life.ts';
import { leaveActiveActive } from './checklists.ts';
import type { Deployment } from './deployment.ts';
import { deploy, handOver, prepare, watch } from './enter.ts';
import { eventually } from './eventually.ts';
import type { Machine } from './machine.ts';
import { beRefused, finishProtecting, protectUntilHandedOver } from './protect.ts';
import { matchClient } from './set-up.ts';

/** The life cycle's machines and commands on the rig. */

const selfTest = /^Baton: self-test$|^OK: "baton-self-test-/;

const cause = async (
  { setUp }: Deployment,
  event: MachineEvent,
  machine: Machine,
): Promise<unknown> => {
  if (event === 'cut power') return machine.cutPower();
  if (event === 'restore power') return machine.restorePower();
  // Baton cuts the power if the fence command is slow, and that ends both faults.
  if ((event === 'repair' || event === 'kill if hung') && !machine.isUp()) return undefined;
  const client = matchClient(setUp);
  const file = setUp.vitalFile ?? setUp.program;
  const scripts = {
    crash: `pkill -KILL ${client}`,
    break: `mount --bind -o ro /bin/false ${file}; pkill -KILL ${client}`,
    repair: `! cmp -s /bin/false ${file} || umount --lazy ${file}`,
    hang: `pkill -STOP ${client}`,
    'kill if hung': `pkill -KILL --runstates T ${client} || [ $? = 1 ]`,
  };
  return machine.type(scripts[event]);
};

/** For an action that is only a part of its step, such as the way back without its last reboot. */
const logDowntime = async (
  { setUp: { meter }, log }: Deployment,
  name: string,
  action: () => Promise<void>,
): Promise<void> => {
  const beforeMs = await meter?.countMissedMs();
  await action();
  const afterMs = await meter?.countMissedMs();
  log(`COST ${name}: missed ${Number(afterMs) - Number(beforeMs)} ms of duties`);
};

export const toEnvironment = (deployment: Deployment): Environment => {
  const { arrangement, usesProtect, terminal, station, operator, setUp, machines } = deployment;
  const { validator } = setUp;
  const [amber, ...standbys] = machines;
  const getMachine = (node: string): Machine =>
    machines.find(({ name }) => name === node) ?? assert.fail(`there is no machine ${node}`);
  let isProtecting = usesProtect && !terminal;
  const identity = usesProtect ? `${validator}.identity.txt` : 'identity.txt';
  const environment: Environment = {
    nodes: [amber.name, ...standbys.map(({ name }) => name)],
    meter: setUp.meter,
    eventually,
    listMessages: () =>
      station.aws.cloud.published.filter(({ subject }) => !selfTest.test(subject)),
    findSigners: () => setUp.findSigners(machines),
    countConflicts: () => setUp.countConflicts(),
    signTwice: (holder) => setUp.signTwice(getMachine(holder), machines),
    cause: (event, node) => cause(deployment, event, getMachine(node)),
    registerKeys: async (node) => setUp.registerKeys?.(getMachine(node)),
    watch: async () => {
      await deploy(deployment);
      await waitForSigners(environment, [amber.name]);
      await setUp.beforeWatch?.();
      await watch(deployment);
    },
    handOver: async () => {
      if (arrangement === 'refused') return beRefused(deployment);
      if (usesProtect) return protectUntilHandedOver(deployment);
      await prepare(deployment);
      await handOver(deployment);
    },
    goBack: async (holder) => {
      if (arrangement === 'active-active') {
        await logDowntime(deployment, 'leave active-active', async () => {
          await leaveActiveActive(deployment);
          await waitForSigners(environment, [holder]);
        });
      } else {
        await operator.type(`age -d -i ${identity} -o recovered ${validator}.key.age`);
        await setUp.goBack(getMachine(holder), operator.read('recovered'));
        await waitForSigners(environment, [holder]);
        await operator.type(`baton node remove --all --validator ${validator}`);
      }
      await Promise.all(machines.map((machine) => machine.reboot()));
    },
    readStatus: async () => {
      await operator.type('baton status --json >status.json');
      return JSON.parse(operator.read('status.json')) as FleetStatus;
    },
    requestMove: (kind, meanwhile) => {
      if (isProtecting) {
        isProtecting = false;
        return finishProtecting(deployment, meanwhile);
      }
      return Promise.all([
        operator.type(`baton ${kind} ${validator} --reason "a test"`),
        meanwhile(),
      ]);
    },
    approve: async (plan) => {
      const command = `baton approve ${validator} --plan ${plan}`;
      if (!terminal) await operator.typeAsApprover(command);
      else if (!operator.isAskedToApprove) await operator.type(command);
    },
    readmit: (node) =>
      operator.type(`baton readmit ${validator} ${node} --reason "It is repaired."`),
    setMember: (subcommand, node) => operator.type(`baton gate ${subcommand} ${validator} ${node}`),
  };
  return environment;
};
