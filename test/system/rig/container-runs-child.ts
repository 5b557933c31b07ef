import { execSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { timing } from '../../../core/safety/timing.ts';
import { createValidatorUnit } from '../../../guard/unit/unit-host.ts';

/** Runs on the machine of container-runs.rig.test.ts, and prints what a guard sees after a command. */

const [name = '', command = ''] = process.argv.slice(2);
const unit = createValidatorUnit(
  { unit: name, paths: { keyDir: '/run/keys', stateDir: '/run' }, timing: timing.parse({}) },
  { isSandboxed: true },
);

const follow = async () => {
  for (let poll = 0; poll < 10; poll += 1) {
    await unit.readStatus();
    await sleep(500);
  }
  return unit.readStatus();
};

const before = await follow();
execSync(command);
const { runState, run } = await follow();
console.log(runState === 'running' && run !== before.run ? 'a new run' : runState);
