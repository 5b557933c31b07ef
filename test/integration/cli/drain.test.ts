import { beforeEach, describe, expect, test } from 'vitest';
import { RouteMissing } from '../../../adapters/aws/workflow/approvals-endpoint.ts';
import { itemKeys, putItem } from '../../../adapters/aws/stores/items.ts';
import { drain } from '../../../cli/commands/drain/drain.ts';
import { createSilentOutput } from '../../../cli/operations/sandbox/enrol.ts';
import type { Context } from '../../../cli/operations/context.ts';
import { BatonError } from '../../../core/errors.ts';
import { operatorRequest } from '../../../core/failover/requests/request.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import { parseBody } from '../../../functions/middleware/http.ts';
import {
  baton,
  batonTable,
  batonText,
  createTestContext,
  executions,
  expectError,
  hub,
  interruptNow,
  printedJson,
  records,
  set,
  started,
  text,
  useCli,
  errorText,
} from '../../support/cli/cli-harness.ts';
import { amber, birch, cedar, makeReport, robin } from '../../support/core.ts';
import {
  endList,
  failMove,
  finishList,
  hubs,
  onEachPoll,
  putLease,
  putValidator,
  readLatestList,
  recordMove,
  requestApproval,
  settleMoves,
  startAllWaves,
} from '../../support/cli/drain-harness.ts';
import { linesWith } from '../../support/cli/messages.ts';

/** `baton drain` against a table. The tests write what Watch and the executions would. */

useCli({ inMemory: true });

beforeEach(async () => {
  for (const id of hubs) await putValidator(id);
  onEachPoll();
});

const expectNothingChanged = async (): Promise<void> => {
  expect(await records().drains.read()).toMatchObject({ drains: [], exclusions: [] });
  expect(started).toEqual([]);
};

describe('the plan', () => {
  test('--dry-run shows the moves, the waves and the approvers, and changes nothing', async () => {
    expect(await batonText('drain', 'amber', '--dry-run')).toBe(0);
    expect(text).toMatchSnapshot();
    await expectNothingChanged();
  });

  test('without a confirmation nothing is requested', async () => {
    expect(await baton('drain', 'amber')).toBe(4);
    expectError({ reason: 'NotConfirmed' });
    await expectNothingChanged();
  });

  test('the request holds exactly the moves that were shown, and the reason', async () => {
    set({ onConfirm: async () => true });
    expect(
      await baton(
        'drain',
        '--label',
        'site=fra',
        '--to',
        'cedar',
        '--reason',
        'Kernel',
        '--no-wait',
      ),
    ).toBe(0);
    expect(printedJson).toMatchObject({ state: 'moving', safeToReboot: false, attached: false });
    expect((await readLatestList()).batch).toMatchObject({
      requester: robin,
      reason: 'Kernel',
      machines: [amber],
      moves: hubs.map((validator) => ({ validator, from: amber, to: cedar })),
    });
  });

  test('a move that became outdated during the question is not requested', async () => {
    set({ onConfirm: () => putLease('hub-2', { holder: cedar }).then(() => true) });
    expect(await baton('drain', 'amber')).toBe(4);
    expectError({ code: 'PlanChanged' });
    await expectNothingChanged();
  });

  test('it names what is in the way, and who is left without a standby', async () => {
    await baton('pause', 'hub-2', '--reason', 'Audit');
    await putValidator('hub-3', (config) => ({ ...config, nodes: config.nodes.slice(0, 2) }));
    expect(await batonText('drain', 'amber', '--dry-run')).toBe(6);
    expect(text).toMatchSnapshot();
    expect(text).toContain('baton resume hub-2');
  });

  test('an active-active validator is in the way only if no other member signs', async () => {
    await putValidator('pool', (config) => ({ ...config, custody: 'gate' }));
    expect(await baton('drain', 'amber', '--dry-run')).toBe(0);
    expect(await baton('drain', 'amber', 'birch', 'cedar', '--dry-run')).toBe(6);
    expect(printedJson['obstacles']).toContainEqual(
      expect.objectContaining({ validator: 'pool', code: 'ActiveActive' }),
    );
  });

  test('a validator that cannot be read is in the way, and the others still move', async () => {
    await putItem(batonTable(), itemKeys.lease(hub), { term: 'x' }, null);
    expect(await baton('drain', 'amber', '--dry-run')).toBe(6);
    expect(printedJson).toMatchObject({
      moves: [{ validator: 'hub-2' }, { validator: 'hub-3' }],
      obstacles: [{ code: 'Unreadable', validator: 'hub-1' }],
    });
  });

  test.each([
    { ApprovalRequired: 'false' },
    { ApprovalRequired: 'true' },
    { ApprovalRequired: 'true', SingleOperator: 'true' },
    { DryRun: 'true' },
  ])('in mode auto with %j it says who must approve', async (parameters) => {
    for (const id of hubs) {
      await putValidator(id, (config) => ({
        ...config,
        policy: { ...config.policy, mode: 'auto' },
      }));
    }
    set({ stack: { parameters: async () => parameters } });
    await batonText('drain', 'amber', '--dry-run');
    expect(text.split('\n').slice(5).join('\n')).toMatchSnapshot();
  });

  test('it shows the duties that each move may miss', async () => {
    const context = createTestContext(createSilentOutput(() => undefined));
    const describeMissedDuties = async () => 'The move may miss 1 attestation.';
    const { lines } = await drain(
      { ...context, chains: { ...context.chains, describeMissedDuties } },
      ['amber'],
      { reason: 'Kernel', dryRun: true, wait: true },
    );
    expect(lines.filter((line) => line.includes('may miss 1 attestation'))).toHaveLength(3);
  });
});

/** The output from the line that names the drain's id. */
const readProgress = async (): Promise<string> => {
  const { id } = (await readLatestList()).drain;
  return text.slice(text.lastIndexOf('\n', text.indexOf(id)) + 1).replaceAll(id, 'ID');
};

describe('following', () => {
  test('it prints the command of the approver and each move, and ends with safe to reboot', async () => {
    onEachPoll(
      requestApproval,
      () => settleMoves(1),
      startAllWaves,
      settleMoves,
      () => endList('safe'),
    );
    expect(await batonText('drain', 'amber', '--yes')).toBe(0);
    expect(text).toContain('baton approve hub-1 --plan ffffffffffff');
    expect(await readProgress()).toMatchSnapshot();
  });

  test('a failed move ends with the cause, what is left and exit code 6', async () => {
    onEachPoll(async () => {
      await failMove(0, 'birch is not ready: its guard is silent.', 'baton doctor hub-1');
      await endList('stopped', 'Moved 0 of 3 validators. The move of hub-1 failed.');
    });
    expect(await batonText('drain', 'amber', '--yes')).toBe(6);
    expect(text).toContain('baton doctor hub-1');
    expect(await readProgress()).toMatchSnapshot();
  });

  test('if several moves fail, the next command is for the one that stopped the drain', async () => {
    onEachPoll(async () => {
      await startAllWaves();
      await settleMoves(1);
      await failMove(2, 'birch is not ready.', 'baton doctor hub-3');
      await endList('stopped', 'The move of hub-3 did not succeed: birch is not ready.');
      await failMove(1, 'The drain has stopped.', 'baton status hub-2');
    });
    expect(await batonText('drain', 'amber', '--yes')).toBe(6);
    expect(text).toMatch(/did not succeed: birch is not ready\.\n.*baton doctor hub-3\n/);
  });

  test('after a failure it waits for the other moves of the wave', async () => {
    const failSecond = async (): Promise<void> => {
      await startAllWaves();
      await settleMoves(1);
      await failMove(1, 'It failed.', 'baton status');
      await endList('stopped');
    };
    onEachPoll(failSecond, settleMoves);
    expect(await batonText('drain', 'amber', '--yes')).toBe(6);
    expect(linesWith(await readProgress(), /hub-3 .* birch/)).toMatchSnapshot();
  });

  test.each([
    ['stopped', 'FAILED', /hub-3 .*TakeTermFailed/],
    ['cancelled', 'ABORTED', /hub-3 .*Aborted/],
    ['stopped', 'RUNNING', /hub-3 .* birch\.$/],
  ] as const)(
    'a %s drain reports a move that is %s and recorded no end',
    async (state, status, line) => {
      const endEarly = async (): Promise<void> => {
        await startAllWaves();
        await settleMoves(2);
        const found = { status, error: 'TakeTermFailed' };
        executions.set(await recordMove(2), { found, events: [] });
        await endList(state);
      };
      onEachPoll(endEarly, ...Array.from({ length: 15 }, () => () => undefined), settleMoves);
      expect(await batonText('drain', 'amber', '--yes')).toBe(6);
      expect(linesWith(text, line)).toMatchSnapshot();
    },
  );

  test('Ctrl-C stops nothing, and the same command attaches without a question', async () => {
    onEachPoll(interruptNow);
    expect(await batonText('drain', 'amber', '--yes')).toBe(6);
    expect(await readProgress()).toMatchSnapshot();
    const { drain: running } = await readLatestList();
    expect(running.end).toBeUndefined();

    expect(await baton('drain', amber, '--no-wait')).toBe(0);
    expect(printedJson).toMatchObject({ id: running.id, attached: true, safeToReboot: false });
    expect(started).toHaveLength(1);
  });

  test('an attached command follows the drain to its end', async () => {
    await baton('drain', 'amber', '--yes', '--no-wait');
    onEachPoll(finishList);
    expect(await baton('drain', 'amber')).toBe(0);
    expect(printedJson).toMatchObject({ state: 'safe', attached: true, safeToReboot: true });
  });

  test('a second run plans what is left, and avoids a target that has died', async () => {
    await baton('drain', 'amber', '--yes', '--no-wait');
    await settleMoves(1);
    await endList('stopped');
    let sequence = 10;
    set({
      onSleep: async () => {
        sequence += 1;
        for (const validator of hubs) {
          await records().writeReport(
            makeReport({ validator, node: cedar, signing: false, sequence }),
          );
        }
      },
    });
    expect(await baton('drain', 'amber', '--dry-run')).toBe(0);
    expect(printedJson['moves']).toMatchObject([
      { validator: 'hub-2', to: cedar },
      { validator: 'hub-3', to: cedar },
    ]);
  });

  test('a machine that is already safe needs no new drain, unless a validator signs there again', async () => {
    await baton('drain', 'amber', '--yes', '--no-wait');
    await finishList();
    expect(await baton('drain', 'amber')).toBe(0);
    expect(printedJson).toMatchObject({ safeToReboot: true });

    await putValidator('hub-4');
    expect(await baton('drain', 'amber', '--dry-run')).toBe(0);
    expect(printedJson).toMatchObject({ safeToReboot: false, moves: [{ validator: 'hub-4' }] });
  });

  test('a drain that is undone right after its end is not reported as safe', async () => {
    onEachPoll(async () => {
      await finishList();
      await records().drains.update((record) => ({ ...record, exclusions: [] }));
    });
    expect(await baton('drain', 'amber', '--yes')).toBe(6);
    expect(printedJson).toMatchObject({ safeToReboot: false, obstacles: [{ code: 'Undone' }] });
  });

  test('it says when Watch is not running', async () => {
    onEachPoll(...Array.from({ length: 10 }, () => () => undefined), interruptNow);
    await batonText('drain', 'cedar', '--yes');
    expect(linesWith(text, /^ *! /)).toMatchSnapshot();
  });
});

describe('--undo and cancel', () => {
  test('--undo ends the exclusion, moves nothing, and says how to return', async () => {
    await baton('drain', 'amber', '--yes', '--no-wait');
    await settleMoves(1);
    expect(await batonText('drain', 'amber', '--undo')).toBe(0);
    expect(text).toMatchSnapshot();
    expect(await records().drains.readExcluded()).toEqual({});
    expect(started).toHaveLength(1);

    expect(await baton('drain', 'amber', '--undo')).toBe(0);
    expect(printedJson).toEqual({ undone: [], cancelled: [], away: ['hub-1'] });
  });

  test('without priorities --undo lists the switchovers', async () => {
    await putValidator('hub-1', (config) => ({
      ...config,
      nodes: config.nodes.map(({ priority: _, ...node }) => node),
    }));
    await baton('drain', 'amber', '--yes', '--no-wait');
    await finishList();
    await batonText('drain', 'amber', '--undo');
    expect(text).toContain('  baton switchover hub-1 --to amber\n');
    expect(linesWith(text, 'hub-2, hub-3')).toMatchSnapshot();
  });

  test('--undo accepts a machine that no validator lists any more', async () => {
    await baton('drain', 'cedar', '--yes', '--no-wait');
    for (const id of hubs) {
      await putValidator(id, (config) => ({ ...config, nodes: config.nodes.slice(0, 2) }));
    }
    expect(await baton('drain', 'cedar', '--undo')).toBe(0);
    expect(await records().drains.readExcluded()).toEqual({});
  });

  test.each(['its id', 'one of its executions'])(
    'cancel stops a drain by %s, and keeps the exclusion',
    async (way) => {
      await baton('drain', 'amber', '--yes', '--no-wait');
      await requestApproval();
      const { id } = (await readLatestList()).drain;
      expect(await baton('cancel', way === 'its id' ? id : String(started[0]))).toBe(0);
      expect(printedJson).toEqual({ id, kind: 'drain', cancelled: true, by: robin, underWay: [] });
      expect(await records().batches.readEnd(id)).toMatchObject({ state: 'cancelled' });
      expect(await records().drains.readExcluded()).toEqual({ [amber]: 'draining' });
    },
  );

  test('cancel refuses a list that has ended, and one that does not exist', async () => {
    await baton('drain', 'amber', '--yes', '--no-wait');
    await finishList();
    expect(await baton('cancel', (await readLatestList()).drain.id)).toBe(4);
    expect(await baton('cancel', '0123456789ab')).toBe(2);
    expectError({ code: 'MoveUnknown' });
  });
});

describe('bad input', () => {
  test.each([
    [[], 'baton drain MACHINE'],
    [['ambre'], 'amber'],
    [['--label', 'site=fr'], 'site=fra'],
    [['--label', 'fra'], '--label site=fra'],
    [['amber', '--to', 'amber'], '--to'],
    [['amber', '--to', 'brich'], 'birch'],
    [['ambre', '--undo'], 'amber'],
  ])('drain %j', async (args, fix) => {
    expect(await baton('drain', ...args, '--yes')).toBe(2);
    expectError({ fix: expect.stringContaining(fix) as string });
    expect(errorText()).toMatchSnapshot();
    await expectNothingChanged();
  });

  test('a name of two machines is refused, and its id is accepted', async () => {
    const other = 'i-0ffff000000000009' as NodeId;
    await putValidator('far', (config) => ({
      ...config,
      nodes: config.nodes.map((node) => (node.id === birch ? { ...node, id: other } : node)),
    }));
    expect(await baton('drain', 'birch', '--yes')).toBe(2);
    expectError({ code: 'InputInvalid' });
    expect(errorText()).toMatchSnapshot();
    expect(await baton('drain', other, '--dry-run')).toBe(0);
  });
});

describe('an older stack', () => {
  const withoutLists = operatorRequest.options[1];
  const stacks: Record<string, Context['requests']['request']> = {
    'has no route': () => Promise.reject(new RouteMissing('InputInvalid', '404', { fix: '' })),
    'does not know the request': async (request) => {
      parseBody({ body: JSON.stringify(request) }, withoutLists);
      return { by: robin };
    },
    'allows only a short body': () =>
      Promise.reject(new BatonError('InputInvalid', 'too long', { field: 'body', fix: '' })),
  };

  test.each(Object.entries(stacks))('that %s must be upgraded', async (_, request) => {
    const context = {
      ...createTestContext(createSilentOutput(() => undefined)),
      requests: { request },
    };
    await expect(
      drain(context, ['amber'], { reason: 'Kernel', yes: true, wait: true }),
    ).rejects.toMatchObject({
      reason: 'UpgradeRequired',
      fix: expect.stringContaining('baton upgrade') as string,
    });
  });
});
