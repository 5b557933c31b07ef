import { afterAll, beforeAll, test } from 'vitest';
import { systemClock } from '../../../adapters/os/clock.ts';
import { systemdCases } from '../../support/systemd/cases.ts';
import { openShellMachine, runCase } from '../../support/systemd/run-case.ts';
import { RigMachine } from './machine.ts';
import { removeGroup } from './node.ts';
import { findMissingRequirement, rootfs } from './rootfs.ts';

/** The real systemd passes the same cases as its model in local/systemd/. */

const name = `baton-systemd-${process.pid}`;
let machine: RigMachine;

beforeAll(async () => {
  const missing = findMissingRequirement();
  if (missing !== null) throw new Error(`The rig cannot run here: ${missing}`);
  machine = await RigMachine.boot({ rootfs: rootfs(), name, clock: systemClock, sharedIn: name });
}, 700_000);
afterAll(async () => {
  await machine.powerOff();
  removeGroup(name);
});

test.each(systemdCases)(
  '$title',
  (systemdCase) => runCase(systemdCase, openShellMachine(machine)),
  90_000,
);
