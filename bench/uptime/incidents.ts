import { startDrain, type Command } from '../../test/safety/sim/machines/commands.ts';
import { Neighbour } from '../../test/safety/sim/neighbour.ts';
import { hubKey } from '../../test/support/core.ts';
import { machineLost } from './machine-faults.ts';
import { minuteMs } from './outages.ts';
import type { Stage, UptimeEvent } from './stage.ts';

/** Incidents with several stages, and faults of the chain or of the configuration. */

/** An approval, the move and any cool-down are all over by then. */
const laterMs = 18 * minuteMs;

const loseHolder = (stage: Stage): void => machineLost.inject(stage, stage.machine('holder'));

const hideSignatures = (stage: Stage, lengthMs: number): void => {
  const { chain } = stage.world;
  chain.blindToSignatures = true;
  stage.after(lengthMs, () => {
    chain.blindToSignatures = false;
  });
};

/** Drains the holder's machine `count` times, undoes each drain, and then loses the holder. */
const loseAfterDrains = (stage: Stage, count: number): void => {
  if (count === 0 || !stage.hasBaton) {
    stage.after(3 * minuteMs, () => loseHolder(stage));
    return;
  }
  const names = [stage.machine('holder').name];
  const follow = (command: Command, next: () => void): void =>
    stage.after(1_000, () => (command.isOver ? next() : follow(command, next)));
  follow(startDrain(stage.world, names), () =>
    follow(startDrain(stage.world, names, { undo: true }), () => loseAfterDrains(stage, count - 1)),
  );
};

export const incidents: readonly UptimeEvent[] = [
  ...[1, 2, 3].map((count): UptimeEvent => ({
    id: `incident/lost-after-${count}-drains`,
    title: 'The holder is lost after one, two or three drains',
    faults: 1,
    begin: (stage) => loseAfterDrains(stage, count),
  })),
  {
    id: 'incident/lost-after-unverified-move',
    title: 'A vantage fails while a move is verified. Later, the new holder is lost',
    faults: 1,
    begin: (stage) => {
      stage.requestMove();
      stage.atStep('Verify', () => stage.takeAway('vantage east', 5 * minuteMs));
      stage.after(laterMs, () => loseHolder(stage));
    },
  },
  {
    id: 'incident/lost-after-jailed-move',
    title: 'The chain ignores a moved validator for 5 min, as if jailed. Later, the holder is lost',
    faults: 1,
    begin: (stage) => {
      stage.requestMove();
      stage.atStep('Verify', () => hideSignatures(stage, 5 * minuteMs));
      stage.after(laterMs, () => loseHolder(stage));
    },
  },
  {
    id: 'incident/move-back-to-broken-node',
    title: "The holder's daemon cannot start again. Later, an operator moves back to it",
    faults: 1,
    begin: (stage) => {
      stage.breakDaemon(stage.machine('holder'));
      stage.after(laterMs, () => stage.requestMove());
    },
  },
  {
    id: 'incident/move-to-stale-key',
    title: "Planned move to a standby whose guard's file names an old key",
    faults: 1,
    begin: (stage) => {
      const standby = stage.machine('standby');
      standby.stalePublicKey = hubKey.publicKey;
      standby.killGuard();
      stage.after(minuteMs, () => stage.requestMove());
    },
  },
  {
    id: 'incident/neighbour-guard-broken',
    title: "The guard of another validator on the holder's machine cannot start again",
    faults: 1,
    quick: true,
    begin: (stage) => {
      const machine = stage.machine('holder');
      stage.neighbour = new Neighbour(stage.world, machine.options.node.id);
      stage.breakGuard(machine);
    },
  },
  {
    id: 'incident/vantages-hang',
    title: 'Both vantages are stuck at one height for 100 s',
    faults: 1,
    begin: (stage) => {
      stage.lasts(100_000);
      stage.world.chain.hangVantages(100_000);
    },
  },
  {
    id: 'incident/vantages-wrong',
    title: 'Both vantages hide the signatures for 5 min',
    faults: 1,
    begin: (stage) => hideSignatures(stage, 5 * minuteMs),
  },
  {
    id: 'incident/lost-during-standby-restart',
    title: "The holder is lost while the standby's daemon is down for 30 s",
    faults: 2,
    quick: true,
    begin: (stage) => {
      stage.inject(stage.machine('standby'), 'killNode', 30_000);
      loseHolder(stage);
    },
  },
  {
    id: 'incident/lost-after-short-outage',
    title: 'The holder is lost just after 8 s without DynamoDB',
    faults: 2,
    begin: (stage) => {
      stage.takeAway('dynamo', 8_000);
      stage.after(8_000, () => loseHolder(stage));
    },
  },
  {
    id: 'incident/daemon-broken-with-dead-vantage',
    title: "One vantage is down for 30 min, and the holder's daemon cannot start again",
    faults: 2,
    begin: (stage) => {
      stage.takeAway('vantage west', 30 * minuteMs);
      stage.after(minuteMs, () => stage.breakDaemon(stage.machine('holder')));
    },
  },
  {
    id: 'incident/lost-with-dead-vantage',
    title: 'One vantage is down for 30 min, and the holder is lost',
    faults: 2,
    begin: (stage) => {
      stage.takeAway('vantage west', 30 * minuteMs);
      stage.after(minuteMs, () => loseHolder(stage));
    },
  },
];
