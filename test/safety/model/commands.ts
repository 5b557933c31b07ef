import {
  decideLateCommand,
  mayBeDelivered,
  type LastFenceCommand,
} from '../../../core/failover/fencing/late-command.ts';
import { makeReport, t } from '../../support/core.ts';
import type { Model, Step } from './explorer.ts';

/**
 * A fence sends amber a command in term 2, and ends without its result. amber then gets the key in
 * term 3. SSM may refuse, lose or delay the command, and the agent may run it at any later time. SSM
 * must not deliver it to the new holder. If the agent stops that holder, Baton must start it again,
 * although the chain shows nothing.
 *
 * Only a reinstatement of a guard that reports does not wait for SSM, and relies on that recovery.
 * Assumed: a command runs for at most a minute, and a rejoin waits for it.
 */

export const commandBreaks = {
  unread: 'a node gets the key while SSM may deliver a fence command to it',
  'first-try': "a command's time counts from a try that SSM refused",
  'no-undo': 'the sweep skips a holder',
  'stale-report': "a dead guard's last report counts as a new one",
  'closed-early': 'a command is forgotten as soon as the guard reports its new term',
} as const;
export type CommandBreak = keyof typeof commandBreaks;

interface World {
  readonly nowMs: number;
  readonly record: LastFenceCommand | undefined;
  /** `running`: it has passed the node's check of the term. */
  readonly command: 'unsent' | 'queued' | 'accepted' | 'running' | 'ended';
  /** When SSM drops a queued command. */
  readonly expiresMs: number;
  readonly role: 'fencing' | 'standby' | 'holder';
  readonly hasWaited: boolean;
  /** The node's term file refuses commands of term 2. */
  readonly refuses: boolean;
  readonly isMasked: boolean;
  readonly armedTerm: number;
  /** When the guard last reported, which serves as its sequence number. */
  readonly reportedMs: number;
}

const minuteMs = 60_000;
const deliveryMs = 100_000;
const horizonMs = 6 * minuteMs;

const step = (description: string, to: World, wrong: string | null = null): Step<World> => ({
  describe: () => description,
  to,
  wrong,
});

const rejoin = (world: World): World => ({
  ...world,
  command: world.command === 'running' ? 'ended' : world.command,
  record: { term: t(world.role === 'holder' ? 3 : 2), isClosed: true },
  refuses: true,
  isMasked: false,
});

const sweep = (world: World, broken: CommandBreak | null): World => {
  const { record, nowMs } = world;
  if (world.role !== 'holder' || !record || record.isClosed || broken === 'no-undo') return world;
  const sequence = broken === 'stale-report' ? nowMs : world.reportedMs;
  const report = makeReport({ signing: true, armedTerm: t(world.armedTerm), sequence });
  const decision = decideLateCommand({ command: record, report, verdict: 'unobservable', nowMs });
  if (decision.action !== 'record') return decision.action === 'wait' ? world : rejoin(world);
  const { command } = decision;
  const isEarly = broken === 'closed-early' && command.supersededMs !== undefined;
  return { ...world, record: isEarly ? { ...command, isClosed: true } : command };
};

const passMinute = (world: World): World => {
  const nowMs = world.nowMs + minuteMs;
  const hasExpired = world.command === 'queued' && nowMs >= world.expiresMs;
  return { ...world, nowMs, ...(hasExpired && { command: 'ended', expiresMs: 0 }) };
};

const commandSteps = (world: World, broken: CommandBreak | null): Step<World>[] => {
  switch (world.command) {
    case 'unsent': {
      if (world.role !== 'fencing') return [];
      const dueMs = world.nowMs + deliveryMs;
      const renewed = { term: t(2), dueMs, isClosed: false };
      const record = broken === 'first-try' ? (world.record ?? renewed) : renewed;
      return [
        step('SSM refuses the command.', { ...world, record }),
        step('SSM queues the command.', { ...world, record, command: 'queued', expiresMs: dueMs }),
      ];
    }
    case 'queued':
      return [
        step(
          "amber's agent accepts the command.",
          { ...world, command: 'accepted', expiresMs: 0 },
          world.hasWaited && !world.refuses ? 'SSM delivers a fence to the new holder.' : null,
        ),
      ];
    case 'accepted':
      return [
        world.refuses
          ? step('amber refuses the old term.', { ...world, command: 'ended' })
          : step('The command passes the check of its term.', { ...world, command: 'running' }),
      ];
    case 'running':
      return [step('The command masks the units.', { ...world, command: 'ended', isMasked: true })];
    case 'ended':
      return [];
  }
};

const stackSteps = (world: World, broken: CommandBreak | null): Step<World>[] => {
  if (world.role === 'holder') return [step('The sweep runs.', sweep(world, broken))];
  const holding: World = { ...world, role: 'holder' };
  const steps =
    world.role === 'standby'
      ? [step('amber rejoins.', rejoin(world))]
      : [
          step('The fence gets another proof.', { ...world, role: 'standby' }),
          step('amber has reported, and is reinstated at once.', holding),
        ];
  if (broken === 'unread' || !mayBeDelivered(world.record, world.nowMs)) {
    steps.push(step('amber gets the key in term 3.', { ...holding, hasWaited: true }));
  }
  return steps;
};

const guardSteps = (world: World): Step<World>[] => {
  if (world.isMasked || world.role !== 'holder') return [];
  const armedTerm = world.refuses ? 3 : world.armedTerm;
  return [
    step('The guard stores term 3.', { ...world, refuses: true }),
    step('The guard reports.', { ...world, armedTerm, reportedMs: world.nowMs }),
  ];
};

const staysMasked = (world: World, broken: CommandBreak | null): boolean =>
  sweep(passMinute(sweep(passMinute(world), broken)), broken).isMasked;

export const commandsModel = (name: string, broken: CommandBreak | null): Model<World> => ({
  name,
  initial: {
    nowMs: 0,
    record: undefined,
    command: 'unsent',
    expiresMs: 0,
    role: 'fencing',
    hasWaited: false,
    refuses: false,
    isMasked: false,
    armedTerm: 1,
    reportedMs: 0,
  },
  steps: (world) => [
    ...commandSteps(world, broken),
    ...stackSteps(world, broken),
    ...guardSteps(world),
    ...(world.nowMs < horizonMs && world.command !== 'running'
      ? [step('A minute passes.', passMinute(world))]
      : []),
  ],
  wrong: (world) =>
    world.role === 'holder' && world.isMasked && staysMasked(world, broken)
      ? 'The holder is still down after two sweeps.'
      : null,
  encode: (world) => JSON.stringify(world),
});
