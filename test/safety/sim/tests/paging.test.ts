import { expect, onTestFinished, test, vi } from 'vitest';
import { Journal } from '../../../../adapters/aws/stores/journal.ts';
import { submitDecision } from '../../../../cli/operations/move/decision.ts';
import type { ValidatorConfig } from '../../../../core/config/config.ts';
import { durationMs } from '../../../../core/safety/time.ts';
import { formatDowntime } from '../../../../core/view/downtime.ts';
import { alex, amber, birch } from '../../../support/core.ts';
import { listAttempts } from '../on-call.ts';
import { forward, startSurvey, type Forwarded } from '../paging/channels.ts';
import { advance, startUnattended, type UnattendedOptions } from '../unattended.ts';
import type { World } from '../world.ts';

/** One outage, from the machine's fault through the topic and the relay to each kind of destination. */

const start = async (options: UnattendedOptions): Promise<World> => {
  // The downtime compares the clocks of different functions, which Lambda keeps in step.
  const world = await startUnattended({ ...options, switches: { drift: 0, maxSkewMs: 10 } });
  Object.assign(world.scenario, { approveAfterMs: 10_000 });
  // Baton states no downtime for an outage that begins between two runs of Watch.
  const schedule = vi.spyOn(world, 'startWatch');
  await advance(world, 60_000, () => schedule.mock.calls.length > 0);
  await advance(world, 15_000);
  // Nor for one that ends before Watch has stored it twice.
  world.beforeState('TakeTerm', () => world.takeAway('sfn', 5_000));
  startSurvey(world);
  return world;
};

const forwardAll = (world: World): Promise<Forwarded> => {
  world.scheduler.end();
  expect(world.violations).toEqual([]);
  return forward(world.published);
};

/** A rented server without a power switch. */
const needsAttestation = (config: ValidatorConfig): ValidatorConfig => ({
  ...config,
  policy: {
    ...config.policy,
    evidence: ['relinquished', 'stopped', 'attested'],
    assumptions: { attested: 'Whoever attests has cut the power first.' },
  },
  timing: { ...config.timing, fenceDeadlineMs: durationMs(20_000) },
});
const attested = { attests: true, configure: needsAttestation };

const loseHolder = (world: World): void => world.machine(amber).crash('power');
const loseBothForAWhile = (world: World): void => {
  world.machine(amber).killNode(1e9);
  world.machine(birch).killNode(140_000);
};

test.each<[string, UnattendedOptions, (world: World) => void, pages: number]>([
  ['an automatic failover', { mode: 'auto' }, loseHolder, 0],
  ['an approved failover', { mode: 'approve' }, loseHolder, 1],
  ['an attested failover', { mode: 'auto', ...attested }, loseHolder, 1],
  ['an approved and attested failover', { mode: 'approve', ...attested }, loseHolder, 2],
  ['a failover that is refused for two surveys', { mode: 'auto' }, loseBothForAWhile, 1],
])('%s is at most one incident, and all hear its outcome', async (_, options, fault, pages) => {
  const world = await start(options);
  fault(world);
  const getEnd = () => listAttempts(world).find(({ end }) => end?.name === 'Done')?.end;
  for (let step = 0; step < 60 && !getEnd(); step += 1) await advance(world, 10_000);
  await advance(world, 60_000);
  const { receivers, maxOpen } = await forwardAll(world);

  const { paged, pagerduty, opsgenie, changes, telegram, discord, slack, hooks } = receivers;
  expect([paged.pagerduty.length, paged.opsgenie.length]).toEqual([pages, pages]);
  expect([maxOpen, pagerduty.size, opsgenie.size]).toEqual([Math.min(pages, 1), 0, 0]);
  for (const title of paged.pagerduty) expect(title).toContain('cometbft');
  const downtime = formatDowntime(getEnd()?.downMs ?? NaN);
  for (const messages of [changes, telegram, discord, slack, [...hooks.values()]]) {
    const texts = messages.map((message) => JSON.stringify(message));
    const facts = ['birch', 'amber', downtime];
    expect(texts.filter((text) => facts.every((fact) => text.includes(fact)))).toHaveLength(1);
  }
  const resolutions = world.published.filter(
    ({ attributes: { kind, over } }) => kind === 'trouble' && over === 'true',
  );
  expect(resolutions.map(({ message }) => message.includes(downtime))).toEqual(
    pages > 0 ? [true] : [],
  );
  expect(world.notices).toMatchSnapshot();
});

const denyAndRepair = async (): Promise<World> => {
  const world = await start({ mode: 'approve' });
  Object.assign(world.scenario, { approveAfterMs: 1e9 });
  world.machine(amber).killNode(170_000);
  await advance(world, 30_000);
  const [request] = world.approvals.records.values();
  if (!request) throw new Error('nothing waits for an answer');
  const decision = {
    answer: 'deny',
    purpose: 'approval',
    plan: request.planHash.slice(0, 12),
  } as const;
  const denied = submitDecision(world.operators.createContext(alex), request.validator, decision);
  await advance(world, 240_000);
  await denied;
  return world;
};

test('a denial pages nobody again, and the incident closes when the holder is repaired', async () => {
  const world = await denyAndRepair();
  const { paged, pagerduty } = (await forwardAll(world)).receivers;
  expect([paged.pagerduty.length, pagerduty.size]).toEqual([1, 0]);
  expect(world.notices).toMatchSnapshot();
});

test('the same holds if Assess could not record its attempt', async () => {
  const write = vi
    .spyOn(Journal.prototype, 'recordAttempt')
    .mockRejectedValueOnce(new Error('slow'));
  onTestFinished(() => write.mockRestore());
  const { paged, pagerduty } = (await forwardAll(await denyAndRepair())).receivers;
  expect([paged.pagerduty.length, pagerduty.size]).toEqual([1, 0]);
});
