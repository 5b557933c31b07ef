import assert from 'node:assert/strict';
import { describe, expect, test } from 'vitest';
import { exportState } from '../../../../cli/commands/export-state/export-state.ts';
import { status } from '../../../../cli/commands/status/status.ts';
import { listLines } from '../../../../cli/io/output.ts';
import { gate } from '../../../../cli/operations/gate/gate.ts';
import { stripDurations } from '../../../../core/approvals/timestamps.ts';
import { formatDuration, pluralize } from '../../../../core/format.ts';
import { waitForSigners } from '../../../support/life-cycle/check.ts';
import { validator } from '../enrolment.ts';
import { jo } from '../operators.ts';
import { Prng } from '../prng.ts';
import { advance } from '../unattended.ts';
import type { ClientMachine } from './client-machine.ts';
import type { Deployment } from './deployment.ts';
import { firstStart } from './events.ts';
import { quickCommands } from './faults.ts';
import { memberModels, models } from './models.ts';
import type { DriverModel } from './network.ts';
import { followMemberAdvice } from './old-files/member-advice.ts';
import { MemberOperator } from './old-files/members.ts';
import { listFindings, recover } from './old-files/rule.ts';
import { planEvent, type Plan } from './plan.ts';
import { listSeeds } from './seeds.ts';
import { withDeployment } from './simulate.ts';

/** Three active-active members and their operator. BATON_SEEDS=FROM-TO runs other seeds. */

const cometbft = memberModels['cometbft-active-active'];
const ethereum = memberModels['ethereum-active-active'];
const epochMs = ethereum.keyDutyMs ?? 0;
const minuteMs = 60_000;
/** A problem pages at the third survey that finds it, at the latest. */
const pageMs = 4 * minuteMs;
/** The survey looks for unlisted members less often. */
const inspectionMs = 11 * minuteMs;
/** For the commands, and for the guard to read its membership and open the key. */
const rejoinMs = 10_000;

interface Story extends Readonly<Record<'amber' | 'birch' | 'cedar', ClientMachine>> {
  readonly operator: MemberOperator;
  readonly deployment: Deployment;
  /** The duties that the chain lacks since all three members first signed. */
  readonly countMissed: () => number;
}

/** cedar has joined last. No story may end with a violation or with wrong advice. */
const play = (
  model: DriverModel,
  story: (story: Story) => Promise<void>,
  changes: Partial<Plan> = {},
): Promise<void> => {
  const plan = planEvent(model, firstStart, { seed: 1, setup: 'approve' });
  const members = { arrangement: 'active-active', policy: 'stop', hasOldFiles: true } as const;
  return withDeployment({ ...plan, ...members, ...changes }, async (deployment) => {
    const { world, network, machines } = deployment;
    const [amber, birch, cedar] = machines;
    assert(amber && birch && cedar);
    const operator = new MemberOperator(deployment);
    const readMissed = (): number => network.countMissed?.() ?? assert.fail('nothing is counted');
    try {
      await operator.protect();
      await operator.environment.eventually(async () => {
        expect(await operator.environment.findSigners()).toEqual(['amber', 'birch', 'cedar']);
        expect(world.topic.listOpenPages()).toEqual([]);
      });
      const before = readMissed();
      const countMissed = (): number => readMissed() - before;
      await story({ operator, deployment, amber, birch, cedar, countMissed });
      operator.readMessages();
      expect(listFindings(operator)).toEqual([]);
    } catch (error) {
      const lines = world.lines.filter((line) => !line.endsWith(' signs.')).slice(-100);
      throw new Error(lines.join('\n'), { cause: error });
    }
  });
};

const expectSigners = ({ operator }: Story, names: string[]): Promise<void> =>
  waitForSigners(operator.environment, names);

const readStatus = async ({ operator }: Story): Promise<string[]> =>
  listLines(await operator.environment.type(jo, (context) => status(context, validator)));

const readMembers = async ({ operator }: Story): Promise<string[]> => {
  const result = await operator.gate('show');
  assert(!(result instanceof Error));
  return listLines(result);
};

describe.each(Object.entries(memberModels))('%s', (_, model) => {
  test('a member leaves the configuration only after the advised gate remove, at no cost', () =>
    play(model, async (story) => {
      const { operator, deployment, cedar } = story;
      const listStored = () => deployment.world.validators[0].config.nodes.map(({ name }) => name);
      for (const [code, dropCedar] of [
        ['HolderUnknown', () => operator.undo()],
        ['HolderUnknown', () => operator.applyVersion(0)],
        ['StillInUse', () => operator.removeNode(cedar)],
      ] as const) {
        const known = operator.printed.length;
        expect(await dropCedar()).toMatchObject({ code });
        expect(listStored()).toEqual(['amber', 'birch', 'cedar']);
        await followMemberAdvice(operator, operator.printed.slice(known));
        expect(await dropCedar()).toBeUndefined();
        expect(listStored()).toEqual(['amber', 'birch']);
        await expectSigners(story, ['amber', 'birch']);
        await operator.join(cedar);
        await expectSigners(story, ['amber', 'birch', 'cedar']);
      }
      expect(story.countMissed()).toBe(0);
    }));

  test('a member that 0.6.0 has left unlisted is shown, pages, and can be removed', () =>
    play(model, async (story) => {
      const { operator, deployment, cedar } = story;
      const { world } = deployment;
      await operator.dropWithOldRelease(cedar);
      await advance(world, inspectionMs);
      await expectSigners(story, ['amber', 'birch', 'cedar']);
      const pages = world.topic.listOpenPages().map(({ message }) => message);
      for (const lines of [await readStatus(story), await readMembers(story), pages]) {
        expect(lines.join('\n')).toContain(cedar.id);
      }
      await operator.followAdvice();
      await advance(world, inspectionMs);
      await expectSigners(story, ['amber', 'birch']);
      expect([world.topic.listOpenPages(), story.countMissed()]).toEqual([[], 0]);
    }));

  test('dead members are shown as status shows them, and removing the last live one asks', () =>
    play(model, async (story) => {
      const { operator, deployment, amber, birch, cedar } = story;
      const { environment } = operator;
      for (const { name } of [birch, cedar]) await environment.cause('cut power', name);
      await advance(deployment.world, pageMs);
      const [shown, expected] = [await readMembers(story), await readStatus(story)];
      for (const { id } of [birch, cedar]) {
        const findLine = (lines: string[]) => lines.find((line) => line.includes(`(${id}):`));
        expect(stripDurations(findLine(shown) ?? '')).toBe(
          stripDurations(findLine(expected) ?? id),
        );
      }

      const questions: string[] = [];
      const confirm = async (question: string) => questions.push(question) === 0;
      const removal = { subcommand: 'remove', validator, node: amber.name };
      await operator.tryOnce((context) => gate({ ...context, confirm }, removal, {}));
      await expectSigners(story, ['amber']);
      expect([questions.length, story.countMissed()]).toEqual([1, 0]);

      await operator.gate('remove', amber.name);
      await advance(deployment.world, pageMs);
      await recover(operator);
      await expectSigners(story, ['amber']);
      const downMs = pageMs + rejoinMs;
      expect(story.countMissed()).toBeLessThanOrEqual(downMs / model.dutyMs + 1);
    }));
});

test.each<[string, (story: Story) => unknown]>([
  [
    'an old file names another holder',
    async ({ operator, amber }) => {
      await operator.leave(amber);
      await operator.applyVersion(1);
    },
  ],
  [
    'only one member is left',
    async ({ operator, amber, birch }) => {
      for (const { name } of [amber, birch]) await operator.gate('remove', name);
    },
  ],
  ["a member's client is stopped", ({ birch }) => birch.systemd.stop()],
  [
    'a member gets its old key and settings back',
    ({ birch, deployment }) => {
      birch.process.client.files?.writeKeys();
      birch.process.client.files?.writeSettings('own');
      deployment.startByHand(birch, 'restart');
    },
  ],
])('the advice restores the members at no cost if %s', (_, cause) =>
  play(cometbft, async (story) => {
    await cause(story);
    await advance(story.deployment.world, pageMs);
    await recover(story.operator);
    expect(story.countMissed()).toBe(0);
  }),
);

describe('after an outage of the table, a notice', () => {
  const outageMs = 5 * minuteMs;

  /** @returns the duties that the chain lacks, and the messages that point to the outage's runbook. */
  const loseTable = async ({ world, network }: Deployment) => {
    // Watch saves its count of the earlier duties.
    await advance(world, 2 * minuteMs);
    const before = network.countMissed?.() ?? NaN;
    world.takeAway('dynamo', outageMs);
    await advance(world, outageMs + pageMs);
    const notices = world.published.filter(({ message }) => message.includes('WatcherSilent.md'));
    return { missed: (network.countMissed?.() ?? NaN) - before, notices };
  };

  const expectBlocks = ({ missed, notices }: Awaited<ReturnType<typeof loseTable>>): void => {
    expect(notices.map(({ message }) => message)).toEqual([
      expect.stringContaining(pluralize(missed, 'block')),
    ]);
  };

  test('counts the blocks that CometBFT members have missed', () =>
    play(
      cometbft,
      async ({ deployment }) => {
        const cost = await loseTable(deployment);
        expect(Math.abs(cost.missed - outageMs / cometbft.dutyMs)).toBeLessThanOrEqual(2);
        expectBlocks(cost);
      },
      { hasDutyHealth: true },
    ));

  test('says for how long Ethereum members have not signed', () =>
    play(ethereum, async (story) => {
      const { missed, notices } = await loseTable(story.deployment);
      expect(missed).toBeGreaterThan(0);
      expect(missed).toBeLessThanOrEqual(outageMs / ethereum.dutyMs + 1);
      const durations = Array.from({ length: 30 }, (_, extra) =>
        formatDuration(outageMs + extra * 1_000),
      );
      expect(notices).toHaveLength(1);
      expect(durations.filter((text) => notices[0]?.message.includes(`${text}.`))).toHaveLength(1);
      await expectSigners(story, ['amber', 'birch', 'cedar']);
    }));

  test.each(['stop', 'hold'] as const)(
    'comes only if a holder has stopped: policy %s',
    (policy) => {
      const plan = planEvent(models.cometbft, firstStart, { seed: 1, setup: 'unanswered' });
      return withDeployment({ ...plan, policy, hasDutyHealth: true }, async (deployment) => {
        deployment.boot();
        const cost = await loseTable(deployment);
        if (policy === 'stop') expectBlocks(cost);
        else expect(cost).toEqual({ missed: 0, notices: [] });
      });
    },
  );
});

describe('an Ethereum key', () => {
  const getCustomer = ({ deployment }: Story) =>
    deployment.network.customers?.keys[0] ?? assert.fail('no customer');

  const countVotes = ({ deployment }: Story, key: string, isElsewhere?: true): number =>
    deployment.network.votes?.filter((vote) => vote.key === key && vote.isElsewhere === isElsewhere)
      .length ?? 0;

  const giveAway = async (story: Story): Promise<void> => {
    const { operator, deployment } = story;
    expect(await operator.releaseRemovedKeys()).toBe(true);
    operator.endOwnersWait();
    await advance(deployment.world, 2 * epochMs);
    expect(countVotes(story, getCustomer(story).publicKey, true)).toBeGreaterThan(0);
  };

  test('is not exported while a member that 0.6.0 has left unlisted has it', () =>
    play(ethereum, async (story) => {
      const { operator, cedar } = story;
      const customer = getCustomer(story);
      await operator.toggleCustomer(customer);
      await operator.dropWithOldRelease(cedar);
      const known = operator.printed.length;
      const options = { format: 'eip3076', key: [customer.publicKey] };
      expect(
        await operator.tryOnce((context) => exportState(context, validator, options)),
      ).toMatchObject({ code: 'HolderSigns' });
      await followMemberAdvice(operator, operator.printed.slice(known));
      await giveAway(story);
      expect(story.countMissed()).toBe(0);
    }));

  test('leaves while a member is dead, and a second apply still says how to finish', () =>
    play(ethereum, async (story) => {
      const { operator, deployment, cedar } = story;
      await operator.environment.cause('cut power', cedar.name);
      await operator.toggleCustomer(getCustomer(story));
      await operator.applyCurrent();
      expect(await operator.isApplied()).toBe(false);
      await operator.followAdvice();
      expect(deployment.members).not.toContain(cedar);
      expect(await operator.isApplied()).toBe(true);
      await giveAway(story);
      expect(story.countMissed()).toBe(0);
    }));

  /** Its last provider has signed for a future epoch, which only the history shows. */
  const leaveAndReturn = async (story: Story, { hasHistory }: { hasHistory: boolean }) => {
    const { operator, deployment } = story;
    const customer = getCustomer(story);
    await operator.toggleCustomer(customer);
    await operator.applyCurrent();
    await giveAway(story);
    const history = deployment.network.customers?.stopElsewhere(customer.publicKey, 5);
    const before = countVotes(story, customer.publicKey);
    await operator.takeKeyBack(customer.publicKey, hasHistory ? history : undefined);
    await operator.environment.eventually(() => {
      expect(countVotes(story, customer.publicKey)).toBeGreaterThan(before);
    });
    await advance(deployment.world, epochMs);
  };

  test('returns with its history, signs nothing slashable, and costs the others nothing', () =>
    play(ethereum, async (story) => {
      await leaveAndReturn(story, { hasHistory: true });
      expect([story.deployment.network.countConflicts(), story.countMissed()]).toEqual([0, 0]);
    }));

  test('control: without that history it is slashed', async () => {
    const run = play(ethereum, (story) => leaveAndReturn(story, { hasHistory: false }));
    await expect(run).rejects.toMatchObject({ cause: { actual: [{ code: 'SignedTwice' }] } });
  });
});

test.each(listSeeds('1-2'))('random changes, faults and members end well: seed %i', (seed) => {
  const random = new Prng(seed * 7_919);
  const model = seed % 2 === 0 ? ethereum : cometbft;
  const story = async ({ operator, deployment }: Story): Promise<void> => {
    const { world, machines } = deployment;
    operator.interruptChance = 0.4;
    for (let step = 0; step < 4; step += 1) {
      const event = random.pick([...operator.listEvents(), ...quickCommands]);
      const machine = random.pick(machines);
      deployment.after(random.between(0, minuteMs), () => operator.strike(event, machine));
      await random.weighted(operator.listActions()).act();
      await advance(world, random.between(0, minuteMs));
      if (random.chance(0.25)) await operator.changeTiming();
      else await operator.change();
      await operator.releaseRemovedKeys();
    }
    operator.interruptChance = 0;
    operator.endOwnersWait();
    await advance(world, Math.max(0, deployment.busyUntilMs - deployment.nowMs));
    await recover(operator);
  };
  return play(model, story, { seed });
});
