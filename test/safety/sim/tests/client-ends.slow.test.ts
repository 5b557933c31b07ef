import { readdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { connected } from '../cloud/network.ts';
import type { ClientMachine } from '../drivers/client-machine.ts';
import type { Pace } from '../drivers/client-process.ts';
import type { ClientEvent } from '../drivers/events.ts';
import { driverNames, models, type DriverName } from '../drivers/models.ts';
import { planEvent } from '../drivers/plan.ts';
import { simulateDriver } from '../drivers/simulate.ts';

/** The ways in which a holder's client ends, with every real driver. */

type Action = (machine: ClientMachine) => void;
/** What happens at each second. */
type Script = Readonly<Record<number, Action>>;

const cutOff: Action = ({ host }) => void (host.line = { out: false, back: false });
const reconnect: Action = ({ host }) => void (host.line = connected);
const crash: Action = ({ process }) => process.end('crash', 1);
const exit: Action = ({ process }) => process.end('orderly', 0);
const terminate: Action = ({ systemd }) => systemd.kill('SIGTERM');
const kill: Action = ({ systemd }) => systemd.kill();
const stop: Action = ({ systemd }) => systemd.stop();
const start: Action = ({ systemd }) => systemd.start();
const restart: Action = ({ systemd }) => systemd.restart();
const mask: Action = (machine) => void (machine.nodeMasked = true);
const unmask: Action = (machine) => void (machine.nodeMasked = false);

const crashUntil = (endSecond: number, fromSecond: number): Script =>
  Object.fromEntries(
    Array.from({ length: endSecond - fromSecond }, (_, index) => [fromSecond + index + 0.5, crash]),
  );

/** @returns the findings at the run's end, by which the holder must sign again. */
const play = async (name: DriverName, script: Script, pace: Partial<Pace> = {}) => {
  const event: ClientEvent = {
    id: 'script',
    title: 'A script',
    begin: (machine, deployment) => {
      for (const [second, action] of Object.entries(script)) {
        deployment.after(Number(second) * 1_000, () => action(machine));
      }
    },
  };
  const plan = planEvent(models[name], event, { seed: 1, setup: 'unanswered' });
  const { findings } = await simulateDriver({
    ...plan,
    pace: { ...plan.pace, loadMs: 10_000, replayMs: 0, stopMs: 1_000, ...pace },
  });
  // The simulator expects one start for each event, and a script has several.
  return findings.filter(({ code }) => code !== 'TooManyStarts');
};

const hasKey = (machine: ClientMachine): boolean => {
  const { keyDir } = machine.guardFile['paths'] as { keyDir: string };
  return machine.guard?.maySign() === true || readdirSync(keyDir).length > 0;
};

describe.each(driverNames)('%s', (name) => {
  // systemd restarts a CometBFT node before any operator can, which is the case of SIGTERM below.
  const afterExit: [string, Script, Partial<Pace>][] =
    name === 'cometbft'
      ? []
      : [['its exit command and a prompt start', { 10: exit, 14: start }, {}]];

  test.each<[string, Script, Partial<Pace>]>([
    ['a crash', { 10: crash }, {}],
    ['a crash that the guard sees before the outage', { 0.1: crash }, {}],
    ['a slow restart', { 10: restart }, { stopMs: 30_000, loadMs: 120_000 }],
    ['a stop and a prompt start', { 10: stop, 15: start }, {}],
    ...afterExit,
  ])('signs during an outage after %s', async (_, script, pace) => {
    let signs = false;
    const check: Action = (machine) => void (signs = machine.canSign() && hasKey(machine));
    const findings = await play(name, { 0: cutOff, ...script, 330: check, 331: reconnect }, pace);
    expect({ signs, findings }).toEqual({ signs: true, findings: [] });
  });

  // Such a node is down while its guard waits for finality, so it cannot end twice in a minute.
  const secondEnds: [string, Script][] = models[name].hasDistinctKeys
    ? []
    : [
        ['a stop while it loads', { 0: cutOff, 10: crash, 19: stop, 25: start }],
        ['a stop in a crash loop', { 0: cutOff, ...crashUntil(30, 10), 30: stop, 60: start }],
        ['a crash loop from before', { ...crashUntil(32, 0), 30: cutOff, 32: stop, 60: start }],
      ];

  // Its restart by systemd must not fall between two of the guard's samples.
  const laterExits = (name === 'cometbft' ? [1, 2, 3, 4] : []).map((second): [string, Script] => [
    `an exit as the outage begins at ${second} s`,
    { [second]: cutOff, [second + 0.1]: exit },
  ]);

  test.each<[string, Script]>([
    ['a stop and a later start', { 0: cutOff, 10: stop, 30: start }],
    ['a stop from before', { 0: stop, 30: cutOff, 40: start }],
    ['SIGKILL and a stop', { 0: cutOff, 10: kill, 10.15: stop, 30: start }],
    ['a restart and a stop', { 0: cutOff, 10: restart, 13: stop, 35: start }],
    ['SIGTERM', { 0: cutOff, 10: terminate }],
    ['its exit command before the guard sees the outage', { 0: cutOff, 0.1: exit }],
    ['a mask and SIGKILL', { 0: cutOff, 9: mask, 10: kill, 40: unmask, 41: start }],
    ...secondEnds,
    ...laterExits,
  ])('has no key after %s, until the outage ends', async (_, script) => {
    let isArmed = true;
    const check: Action = (machine) => {
      isArmed = hasKey(machine) || (machine.canSign() && !models[name].hasDistinctKeys);
    };
    const findings = await play(name, { ...script, 90: check, 91: reconnect });
    expect({ isArmed, findings }).toEqual({ isArmed: false, findings: [] });
  });

  test('stays stopped after an outage, until an operator starts it', async () => {
    let runs = true;
    const check: Action = ({ systemd }) => void (runs = systemd.isRunning);
    const findings = await play(name, { 0: cutOff, 10: stop, 40: reconnect, 70: check, 71: start });
    expect({ runs, findings }).toEqual({ runs: false, findings: [] });
  });

  test('signs no duty twice after a kill and a restart in one line', async () => {
    const script = { 0: kill, 0.01: restart, 70.3: kill, 70.31: restart };
    expect(await play(name, script, { loadMs: 50 })).toEqual([]);
  });
});
