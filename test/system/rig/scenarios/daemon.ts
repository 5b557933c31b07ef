import type { RigScenario } from '../scenario.ts';
import {
  slowProbes,
  defineScenario,
  guardDies,
  tickerSignsOn,
  freezes,
  operatorStarts,
  startOutsideUnit,
  outOfCgroup,
  overrideDaemonUnit,
  guardKilled,
  thawsIfUp,
} from './faults.ts';

/** A daemon that holds the key and signs on its own, under the generic driver. */

export const daemon: readonly RigScenario[] = [
  defineScenario(
    'daemon: guard dies',
    'the guard is gone for good; the daemon that has the key ends with it',
    {
      power: false,
      chain: 'ticker',
      fault: guardDies,
      after: operatorStarts,
      ends: 'moves',
      evidence: ['stopped'],
      control: ['proof'],
    },
  ),
  defineScenario(
    'daemon: guard dies (unbound)',
    'the guard is gone, and a drop-in of the operator lets the daemon sign on',
    {
      power: false,
      chain: 'ticker',
      by: 'person',
      fault: tickerSignsOn,
      after: operatorStarts,
      ends: 'moves',
      evidence: ['stopped'],
      control: ['stop'],
      quick: true,
    },
  ),
  defineScenario('daemon: ignores SIGTERM', 'the guard is gone, and the daemon ignores SIGTERM', {
    power: false,
    chain: 'ticker',
    by: 'person',
    fault: async (world) => {
      // A harmless signal has the same effect, and needs no restart, which would start a failover.
      await overrideDaemonUnit(world, '[Service]\nTimeoutStopSec=90\nKillSignal=SIGCONT\n');
      await tickerSignsOn(world);
    },
    after: operatorStarts,
    ends: 'moves',
    evidence: ['stopped'],
    control: ['stop'],
  }),
  defineScenario(
    'daemon: Restart=always',
    'the guard is gone, and the unit starts its daemon again and again',
    {
      power: false,
      chain: 'ticker',
      by: 'person',
      fault: async (world) => {
        await overrideDaemonUnit(
          world,
          '[Unit]\nStartLimitIntervalSec=0\nConditionPathExists=\n[Service]\nRestart=always\nRestartSec=100ms\n',
        );
        await tickerSignsOn(world);
        await world.amber.must(`systemctl kill --signal=SIGKILL ${world.view.unitName}`);
      },
      after: operatorStarts,
      ends: 'moves',
      evidence: ['stopped'],
      control: ['stop'],
    },
  ),
  defineScenario(
    'daemon: second process',
    'somebody has started the daemon a second time by hand; no proof but the power',
    {
      chain: 'ticker',
      by: 'person',
      fault: async (world) => {
        await startOutsideUnit(world);
        await tickerSignsOn(world);
      },
      ends: 'moves',
      evidence: ['powered-off'],
      control: ['search'],
    },
  ),
  defineScenario('daemon: out of its cgroup', 'the process of the daemon is in another cgroup', {
    chain: 'ticker',
    by: 'person',
    fault: async (world) => {
      await outOfCgroup(world);
      await tickerSignsOn(world);
    },
    ends: 'moves',
    evidence: ['stopped', 'powered-off'],
    control: [],
    safeBecause: 'systemd ends the main process of a unit wherever it is',
  }),
  defineScenario(
    'daemon: guard killed',
    'kill -9 of the guard: the daemon stops with it, and both come back',
    {
      timing: slowProbes,
      chain: 'ticker',
      fault: guardKilled,
      ends: 'stays',
      evidence: [],
      control: [],
      safeBecause: 'nobody else is released',
    },
  ),
  defineScenario(
    'daemon: frozen (powered off)',
    'every process of the machine is frozen; EC2 powers it off',
    {
      chain: 'ticker',
      fault: freezes,
      after: thawsIfUp,
      ends: 'moves',
      evidence: ['powered-off'],
      control: ['power'],
    },
  ),
];
