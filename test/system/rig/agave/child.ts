import { execFileSync } from 'node:child_process';
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { clientLog, readFile } from '../hand-over/site.ts';
import { ValidatorMachine } from '../hand-over/validator-machine.ts';
import { reportAndExit } from '../isolate.ts';
import { runClusterRestart } from './cluster-restart.ts';
import { runScriptedMoves, type AgaveRig } from './moves.ts';
import { createAgaveSite, files, formatSettings, Leader, spareFlags } from './site.ts';
import { startStack } from './stack.ts';
import { measureEvent, waitForLandedVote, waitForSync, type EventCost } from './votes.ts';

/** The part of agave.rig.test.ts that runs in namespaces of its own. */

const scenarios = { script: runScriptedMoves, restart: runClusterRestart };
export type AgaveScenario = keyof typeof scenarios;
export type EventCosts = Record<string, EventCost[]>;

const text = { type: 'string', default: '' } as const;
const { values } = parseArgs({
  options: { dir: text, rootfs: text, group: text, release: text, scenario: text },
});
const log = (line: string): void =>
  appendFileSync(join(values.dir, 'story'), `[${process.uptime().toFixed(1)}] ${line}\n`);

// Both machines share this process's network, which has only loopback.
execFileSync('sh', [
  '-ec',
  'mount -t tmpfs tmpfs /run; ip link set lo up; ip netns attach amber $$; ip netns attach birch $$',
]);
const leader = new Leader(values.dir);
const site = createAgaveSite(leader);
const amber = new ValidatorMachine({ ...values, name: 'amber', site, log });
const birch = new ValidatorMachine({ ...values, name: 'birch', site, log });
const machines = [amber, birch];
const costs: EventCosts = {};

const measure: AgaveRig['measure'] = async (name, voter, event) => {
  const cost = await measureEvent(machines, async () => {
    await event();
    await waitForLandedVote(voter);
    return voter;
  });
  (costs[name] ??= []).push(cost);
  log(`${name}: ${JSON.stringify(cost)}`);
};

const main = async (): Promise<EventCosts> => {
  const stack = await startStack(values.dir, machines, log);
  const standbyFlags = `${spareFlags} --authorized-voter ${files.voter}`;
  await amber.setUp(site.settings, stack);
  await birch.setUp(formatSettings('birch', standbyFlags), stack);
  try {
    leader.start();
    await Promise.all(machines.map((machine) => machine.setClientState('running')));
    await waitForLandedVote(amber);
    await waitForSync(birch);
    const run = scenarios[values.scenario as AgaveScenario];
    await run({ amber, birch, leader, site, stack, measure });
    return costs;
  } finally {
    for (const machine of machines) {
      const journal = (await machine.journal()) + readFile(machine, clientLog);
      writeFileSync(join(values.dir, `${machine.name}.journal`), journal);
    }
  }
};

await reportAndExit(values.dir, main());
