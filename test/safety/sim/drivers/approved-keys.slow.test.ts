import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { PutItemCommand } from '@aws-sdk/client-dynamodb';
import { unmarshall } from '@aws-sdk/util-dynamodb';
import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import { exportState } from '../../../../cli/commands/export-state/export-state.ts';
import { retire } from '../../../../cli/commands/retire/retire.ts';
import { undo } from '../../../../cli/commands/undo/undo.ts';
import { apply } from '../../../../cli/operations/apply/apply.ts';
import type { Context } from '../../../../cli/operations/context.ts';
import { submitDecision } from '../../../../cli/operations/move/decision.ts';
import { failover } from '../../../../cli/operations/move/failover.ts';
import { seal } from '../../../../cli/operations/seal/seal.ts';
import { maxEpochWaitMs } from '../../../../core/failover/assess/unsettled.ts';
import { shortenKey } from '../../../../core/format.ts';
import { keyTrialMs } from '../../../../core/guard/key-trial.ts';
import { isMidMove } from '../../../../core/safety/resumption.ts';
import { getTestKey, validator } from '../enrolment.ts';
import { startDrain } from '../machines/commands.ts';
import { approverArns, jo, robin } from '../operators.ts';
import { advance } from '../unattended.ts';
import { ChangingOperator } from './changes.ts';
import { spareKeys } from './clients/ethereum.ts';
import { firstStart } from './events.ts';
import { models, type DriverName } from './models.ts';
import { planEvent, type Plan } from './plan.ts';
import { settle, withDeployment } from './simulate.ts';

/** A release gives the keys that its approver saw, whatever is applied meanwhile. */

const slotMs = 12_000;
const epochMs = 32 * slotMs;
const pauseMs = 5_000;
const attest = 'No other client has these keys.';
const spare = spareKeys[0] ?? assert.fail();

type ApplyResult = Awaited<ReturnType<typeof apply>>;

class Operator extends ChangingOperator {
  /** The text of each request for approval. */
  readonly requests = new Map<string, string>();

  get world() {
    return this.deployment.world;
  }

  async start(): Promise<void> {
    this.world.writeListeners.push(({ pk, after }) => {
      if (pk.startsWith('approval#')) this.requests.set(pk, after?.['sentence']?.S ?? '');
    });
    await this.protect();
    // Baton starts no failover this soon after an enrolment.
    if (this.deployment.model.kind === 'ethereum') await advance(this.world, maxEpochWaitMs);
  }

  until(condition: () => boolean): Promise<void> {
    return this.environment.eventually(() => assert(condition()), 100);
  }

  request(kind: 'switchover' | 'failover', options: { inPlace?: true } = {}) {
    const move = { ...options, kind, reason: 'A test.', wait: false };
    return this.environment.type(robin, (context) => failover(context, validator, move));
  }

  async deny(): Promise<void> {
    const options = { answer: 'deny', purpose: 'approval', isScript: true } as const;
    await this.environment.eventually(() =>
      this.environment.type(approverArns.honest, (context) =>
        submitDecision(context, validator, options),
      ),
    );
  }

  /** Deletes an active key from the file, or adds a key that is sealed for that. */
  async editSet(change: 'removal' | 'addition'): Promise<{ key: string; file: string }> {
    const key = change === 'removal' ? (this.publicKeys[5] ?? '') : spare.publicKey;
    const file = this.editKeys(key);
    if (change === 'addition') await this.sealAdded(spare.secret, file);
    return { key, file };
  }

  async replaceKey(key: string, chain: object, raw = false): Promise<string> {
    const file = this.edit('chain', chain);
    const keyFile = this.environment.write('new-key', key);
    await this.environment.type(jo, (context) =>
      seal(context, validator, keyFile, { replace: true, raw, file }),
    );
    return file;
  }

  /** Suspends a command that has passed its checks, just before it writes this item. */
  async suspend<T>(pk: string, command: (context: Context) => Promise<T>) {
    const context = this.world.operators.createContext(jo);
    const { client } = context.table;
    const send = client.send.bind(client) as (...args: object[]) => Promise<unknown>;
    const resumed = Promise.withResolvers<void>();
    let isSuspended = false;
    Object.assign(client, {
      send: async (request: object, options: object) => {
        if (request instanceof PutItemCommand && request.input.Item?.['pk']?.S === pk) {
          isSuspended = true;
          await resumed.promise;
        }
        return send(request, options);
      },
    });
    const result = command(context);
    await this.environment.type(jo, () => Promise.race([result, this.#poll(() => isSuspended)]));
    return (): Promise<T> => {
      resumed.resolve();
      return this.environment.type(jo, () => result);
    };
  }

  async #poll(condition: () => boolean): Promise<void> {
    while (!condition()) {
      await new Promise<void>((resolve) => this.world.scheduler.after(100, 'event', resolve));
    }
  }

  suspendApply(file: string, pk = itemKeys.config(validator)): Promise<() => Promise<ApplyResult>> {
    return this.suspend(pk, (context) => apply(context, file, { yes: true, attest }));
  }

  /** Runs `meanwhile` once a move has taken its term, while the workflow stands still. */
  async duringMove<T>(meanwhile: () => Promise<T>): Promise<T> {
    const { world } = this;
    let isTaken = false;
    world.writeListeners.push(({ pk }) => {
      if (isTaken || pk !== itemKeys.lease(validator) || !isMidMove(world.lease())) return;
      isTaken = true;
      world.takeAway('sfn', pauseMs);
    });
    await advance(world, 30 * 60_000, () => isTaken);
    // TakeTerm ends meanwhile.
    await advance(world, 500);
    const result = await meanwhile();
    expect(isMidMove(world.lease())).toBe(true);
    return result;
  }

  async finishMove(): Promise<void> {
    await this.until(() => this.world.lease().phase === 'HELD');
  }

  /** The keys that vote in one epoch. A starting watermark may forbid the two before. */
  async listVoters(): Promise<Set<string>> {
    const { world, network } = this.deployment;
    await advance(world, 2 * epochMs);
    const before = network.votes?.length;
    await advance(world, epochMs + slotMs);
    return new Set(network.votes?.slice(before).map(({ key }) => key));
  }

  /** The box that the holder's term gives it. */
  readReleasedBox(): unknown {
    const { holder, term } = this.world.lease();
    const item = this.world.table.items.get(itemKeys.termKeys(validator, holder, term));
    return item?.['box']?.S;
  }

  readSealedBox(): unknown {
    return this.world.table.items.get(itemKeys.vault(validator))?.['box']?.S;
  }

  countRequestsFor(key: string): number {
    return [...this.requests.values()].filter((text) => text.includes(shortenKey(key))).length;
  }
}

const run = (name: DriverName, options: Partial<Plan>, use: (jo: Operator) => Promise<void>) => {
  const plan = planEvent(models[name], firstStart, { seed: 1, setup: 'approve' });
  return withDeployment({ ...plan, arrangement: 'standby', ...options }, async (deployment) => {
    const { world, network } = deployment;
    const operator = new Operator(deployment);
    try {
      await operator.start();
      await use(operator);
      expect(world.violations).toEqual([]);
      expect(network.countConflicts()).toBe(0);
    } catch (error) {
      const lines = world.lines.filter((line) => !line.includes(' enters ')).slice(-60);
      throw new Error(lines.join('\n'), { cause: error });
    }
  });
};

interface Story {
  readonly options?: Partial<Plan>;
  readonly begin: (operator: Operator) => Promise<unknown>;
  /** What happens after the change has been applied. */
  readonly goOn?: (operator: Operator) => Promise<unknown> | void;
  readonly holder: 'amber' | 'birch';
  /** What the story costs without a change of keys, and one slot. */
  readonly maxMissedSlots: number;
}

const switchOver = (operator: Operator) => operator.request('switchover');
const stopExecution = ({ world }: Operator): void => {
  for (const execution of world.states.executions.values()) {
    if (execution.status === 'RUNNING') world.states.stop(execution);
  }
};
const editRecord =
  (edit: (item: Record<string, unknown>) => void) =>
  ({ world }: Operator): void =>
    edit(world.table.items.get(itemKeys.approvedTerm(validator)) ?? assert.fail('no record'));

const stories: Readonly<Record<string, Story>> = {
  'a switchover': { begin: switchOver, holder: 'birch', maxMissedSlots: 6 },
  'a switchover in mode auto': {
    options: { setup: 'auto' },
    begin: switchOver,
    holder: 'birch',
    maxMissedSlots: 8,
  },
  'a drain': {
    begin: async ({ world }) => startDrain(world, ['amber']),
    holder: 'birch',
    maxMissedSlots: 6,
  },
  'a term in place': {
    begin: (operator) => operator.request('switchover', { inPlace: true }),
    holder: 'amber',
    maxMissedSlots: 6,
  },
  'a failover that waits for an attestation': {
    options: { hosting: 'unswitched', attester: 'powers-off' },
    begin: ({ environment }) => environment.cause('cut power', 'amber'),
    holder: 'birch',
    maxMissedSlots: 73,
  },
  'a reinstatement': {
    begin: switchOver,
    goOn: ({ world }) => world.takeAway('kms', 30_000, 'errors'),
    holder: 'amber',
    maxMissedSlots: 6,
  },
  'a way back': {
    begin: switchOver,
    goOn: (operator) => {
      operator.deployment.approvers.length = 0;
      const { world, standby } = operator.deployment;
      world.beforeState('Verify', () => standby?.crash('a power cut'));
      return operator.until(() => operator.deployment.holder.name === 'birch');
    },
    holder: 'amber',
    maxMissedSlots: 70,
  },
  'an interrupted move': {
    begin: switchOver,
    goOn: stopExecution,
    holder: 'birch',
    maxMissedSlots: 6,
  },
  'an interrupted move without a proof': {
    begin: async (operator) => {
      const { world, holder } = operator.deployment;
      world.writeListeners.push(({ before, after }) => {
        const isTaken = before?.['term']?.N === '1' && after?.['phase']?.S === 'FENCING';
        if (isTaken) world.injectFault(holder.id, 'cutAws', 120_000);
      });
      await switchOver(operator);
    },
    goOn: stopExecution,
    holder: 'birch',
    maxMissedSlots: 60,
  },
  'a move that release 0.6.0 has begun': {
    begin: switchOver,
    goOn: editRecord((item) => {
      delete item['keys'];
      delete item['settings'];
    }),
    holder: 'birch',
    maxMissedSlots: 6,
  },
};

const cases = Object.entries(stories).flatMap(([title, story], index) =>
  (['ethereum-signer', 'ethereum-keymanager'] as const).flatMap((name, mode) =>
    (['removal', 'addition'] as const)
      // The first story meets every combination, and the others meet each mode and each change.
      .filter((_, kind) => index === 0 || (index + mode + kind) % 2 === 0)
      .map((change) => ({ title, story, name, change })),
  ),
);

test.each(cases)('$title keeps its keys: $name, $change', ({ story, name, change }) =>
  run(name, story.options ?? {}, async (operator) => {
    const { deployment } = operator;
    const approved = new Set(operator.publicKeys);
    const { key, file } = await operator.editSet(change);
    const resume = await operator.suspendApply(file);
    deployment.missedMs = 0;
    await story.begin(operator);
    await operator.duringMove(resume);
    await story.goOn?.(operator);
    await operator.finishMove();
    expect(await operator.listVoters()).toEqual(approved);
    expect(deployment.holder.name).toBe(story.holder);
    expect(deployment.missedMs / slotMs).toBeLessThanOrEqual(story.maxMissedSlots);
    expect(operator.countRequestsFor(key)).toBe(0);
  }),
);

describe.each(['ethereum-signer', 'ethereum-keymanager'] as const)('%s', (name) => {
  test('a key that is removed during a move leaves, and is exported, only with its own request', () =>
    run(name, {}, async (operator) => {
      const { environment, world } = operator;
      const { key } = await operator.editSet('removal');
      const exportKey = () =>
        environment.type(jo, (context) =>
          exportState(context, validator, { format: 'eip3076', key: [key] }),
        );
      await switchOver(operator);
      await operator.duringMove(async () => {
        const { json, lines } = await operator.apply();
        expect(json).toMatchObject({ applied: true });
        expect(json.executions).toBeUndefined();
        expect(lines.join('\n')).toContain('baton apply validators.yaml');
        await expect(exportKey()).rejects.toMatchObject({ code: 'HolderSigns' });
      });
      await settle(operator.deployment);
      expect(world.lines.filter((line) => line.includes('Restarting'))).toEqual([]);
      await expect(exportKey()).rejects.toMatchObject({ code: 'HolderSigns' });
      expect(await operator.listVoters()).toContain(key);

      expect((await operator.apply()).json.executions).toHaveLength(1);
      await advance(world, keyTrialMs + 120_000);
      expect(operator.countRequestsFor(key)).toBe(1);
      expect(await operator.listVoters()).toEqual(new Set(operator.publicKeys));
      await exportKey();
    }));
});

test('an outdated file that is applied during a move can be taken back without a term', () =>
  run('ethereum-keymanager', {}, async (operator) => {
    const { environment, deployment } = operator;
    const approved = new Set(operator.publicKeys);
    await operator.editSet('removal');
    await switchOver(operator);
    await operator.duringMove(() => operator.apply());
    await settle(deployment);
    await environment.type(jo, (context) => undo(context, validator, { yes: true }));
    expect(await operator.listVoters()).toEqual(approved);
    expect(operator.world.lease().term).toBe(2);
  }));

describe('a move that was approved with a change of keys', () => {
  /** Applies the change, and denies its own request. */
  const applyAndDeny = async (operator: Operator, change: 'removal' | 'addition') => {
    const { approvers } = operator.deployment;
    const edited = await operator.editSet(change);
    approvers.pop();
    await operator.apply();
    await operator.deny();
    approvers.push('honest');
    await settle(operator.deployment);
    operator.requests.clear();
    return edited;
  };
  const undoChange = (key: string) => (context: Context) =>
    undo(context, validator, { yes: true, attest: `${key} is nowhere else.` });

  test.each(['removal', 'addition'] as const)('makes it despite an undo: %s', (change) =>
    run('ethereum-keymanager', {}, async (operator) => {
      const { key } = await applyAndDeny(operator, change);
      const resume = await operator.suspend(itemKeys.configBefore(validator), undoChange(key));
      await switchOver(operator);
      await operator.duringMove(resume);
      await operator.finishMove();
      expect(operator.countRequestsFor(key)).toBe(1);
      expect(await operator.listVoters()).toEqual(new Set(operator.publicKeys));
    }),
  );

  test('does not make it if an interrupted undo has hidden it from the request', () =>
    run('ethereum-keymanager', {}, async (operator) => {
      const before = new Set(operator.publicKeys);
      const { key } = await applyAndDeny(operator, 'removal');
      await operator.suspend(itemKeys.vault(validator), undoChange(key));
      await operator.request('failover');
      await operator.until(() => operator.deployment.holder.name === 'birch');
      expect(operator.countRequestsFor(key)).toBe(0);
      expect(await operator.listVoters()).toEqual(before);
    }));
});

test('a merge during a move erases no key that the move needs', () =>
  run('ethereum-signer', {}, async (operator) => {
    const { environment, deployment } = operator;
    await operator.toggleKey(0);
    await advance(operator.world, keyTrialMs + 120_000);
    await settle(deployment);
    const approved = new Set(operator.publicKeys);
    const keyFile = environment.write('merged', deployment.network.key);
    await switchOver(operator);
    await operator.duringMove(async () => {
      await operator.toggleKey(0);
      await environment.type(jo, (context) => seal(context, validator, keyFile, { replace: true }));
    });
    await operator.finishMove();
    expect(await operator.listVoters()).toEqual(approved);
  }));

test('a key that was exported from an ended lease stays away, even if TakeTerm records nothing', () =>
  run('ethereum-signer', { setup: 'auto' }, async (operator) => {
    const { environment, world } = operator;
    const { key, file } = await operator.editSet('removal');
    const resume = await operator.suspendApply(file);
    await switchOver(operator);
    await operator.duringMove(resume);
    await settle(operator.deployment);
    const { config } = world.validators[0];
    // The item of a retired validator has no configuration for the checker.
    world.writeListeners.push(() => (world.validators[0].config = config));
    await environment.type(jo, (context) => retire(context, validator, { yes: true, stop: true }));
    await environment.eventually(() =>
      environment.type(jo, (context) =>
        exportState(context, validator, { format: 'eip3076', key: [key] }),
      ),
    );
    await environment.eventually(() =>
      environment.type(jo, (context) => undo(context, validator, { yes: true })),
    );
    const { term } = world.lease();
    world.writeListeners.push(({ pk, before, after }) => {
      const isLost = pk === itemKeys.approvedTerm(validator) && after && before;
      if (isLost && unmarshall(after)['term'] > term) world.table.items.set(pk, before);
    });
    await operator.request('failover');
    await operator.finishMove();
    expect(await operator.listVoters()).toEqual(new Set(operator.publicKeys));
  }));

describe('a single key that is replaced', () => {
  const prepareReplacement = async (operator: Operator) => {
    const seed = createHash('sha256').update('hub-2').digest();
    const { publicKey } = getTestKey('hub-2');
    return operator.suspendApply(await operator.replaceKey(seed.toString('base64'), { publicKey }));
  };

  test('blocks no interrupted move to a guard that takes the key from its file', () =>
    run('cometbft', {}, async (operator) => {
      const standby = operator.deployment.standby ?? assert.fail();
      standby.hasOldGuard = true;
      standby.killGuard();
      await advance(operator.world, 120_000);
      const resume = await prepareReplacement(operator);
      await switchOver(operator);
      const { lines } = await operator.duringMove(resume);
      expect(lines.join('\n')).toContain("Leave the guards' files");
      stopExecution(operator);
      await operator.finishMove();
      expect(await operator.environment.findSigners()).toEqual(['birch']);
    }));

  test('during a move waits for its own request: cometbft', () =>
    run('cometbft', {}, async (operator) => {
      const { deployment } = operator;
      const approved = operator.readSealedBox();
      const resume = await prepareReplacement(operator);
      deployment.missedMs = 0;
      await switchOver(operator);
      await operator.duringMove(resume);
      await operator.finishMove();
      expect(operator.readSealedBox()).not.toBe(approved);
      expect(operator.readReleasedBox()).toBe(approved);
      expect(await operator.environment.findSigners()).toEqual(['birch']);
      expect(deployment.missedMs).toBeLessThanOrEqual(8_000);
    }));

  test.each(['during a move', 'while the request is open'])('%s waits too: systemd', (when) =>
    run('systemd', {}, async (operator) => {
      const { deployment } = operator;
      const approved = operator.readReleasedBox();
      const replace = () => operator.replaceKey('another key', {}, true);
      await switchOver(operator);
      if (when === 'during a move') await operator.duringMove(replace);
      else await operator.until(() => operator.requests.size > 0).then(replace);
      await operator.until(() => deployment.lastSigner?.name === 'birch');
      expect(operator.readReleasedBox()).toBe(approved);
      await settle(deployment);
      await operator.request('switchover', { inPlace: true });
      await operator.until(() => operator.readReleasedBox() === operator.readSealedBox());
    }),
  );
});
