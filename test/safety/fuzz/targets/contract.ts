import * as contract from '../../../../functions/failover/contract.ts';
import { readEnv } from '../../../../functions/middleware/environment.ts';
import { createHandler } from '../../../../functions/middleware/handler.ts';
import type { Deps } from '../../../../functions/middleware/deps.ts';
import { restoreUnknownFields } from '../../../../core/other-builds.ts';
import { parseWith } from '../../../../core/parse.ts';
import { toFactories, FakeWorld } from '../../../support/deps.ts';
import * as check from '../check.ts';
import { randomExecution, randomNode, randomPlan, randomTerm, validator } from '../examples.ts';
import { mutate, weirdText, type Plain } from '../mutate.ts';
import type { Random } from '../random.ts';
import {
  canary,
  ensure,
  ensureEqual,
  target,
  type Outcome,
  type Target,
  normalizeText,
} from '../target.ts';

/**
 * Fuzzes each task's input through the shared middleware, an approver's decision, and the
 * environment variables.
 */

interface TaskSpec {
  readonly name: string;
  readonly make: (random: Random) => Plain;
  readonly check: (value: unknown) => boolean;
  readonly call: (input: unknown) => Promise<unknown>;
}
interface Input {
  readonly task: number;
  readonly value: unknown;
}

const deps: Deps = new FakeWorld().deps();
const context = { getRemainingTimeInMillis: () => 10_000 } as never;

/** Wraps the real middleware around a handler that returns its input. */
const wrapInMiddleware = (
  name: string,
  input: Parameters<typeof parseWith>[0],
): TaskSpec['call'] => {
  let given: unknown;
  const handler = createHandler(
    { name, input, output: contract.settle.output },
    async (found) => {
      given = found;
      return { sentence: 'Done.' };
    },
    toFactories(deps),
  );
  return async (value) => {
    given = undefined;
    await handler(value, context, undefined as never);
    return given;
  };
};

const randomClaim = (random: Random): Plain => ({
  validator,
  term: randomTerm(random),
  claim: randomExecution(random),
});
const claimShape = { validator: check.isValidatorId, term: check.isTerm, claim: check.isExecution };
const pass = check.isInt(1, 10_000);
const waited = check.isFinite(0, 86_400_000);
const kind = check.isOneOf('failover', 'switchover');
const randomRequest = (random: Random): Plain => ({
  validator,
  kind: random.pick(['failover', 'switchover']),
  cause: { kind: 'operator', by: 'x', reason: 'y' },
  ...(random.once(2) ? { to: randomNode(random) } : {}),
});
const requestShape = {
  validator: check.isValidatorId,
  kind,
  to: check.maybe(check.isNodeId),
  cause: check.isCause,
};
const text = check.isText(0, Infinity);

const tasks: readonly TaskSpec[] = [
  {
    name: 'executionInput',
    make: randomRequest,
    check: check.isShape(requestShape),
    call: wrapInMiddleware('Execution', contract.executionInput),
  },
  {
    name: 'Assess',
    make: (random) => ({ ...randomRequest(random), execution: randomExecution(random) }),
    check: check.isShape({ ...requestShape, execution: check.isExecution }),
    call: wrapInMiddleware('Assess', contract.assess.input),
  },
  {
    name: 'RequestApproval',
    make: (random) => ({
      plan: randomPlan(random),
      planHash: random.hex(64),
      seconds: random.between(1, 900),
      token: canary,
      ...(random.once(2)
        ? { purpose: 'approval' }
        : { purpose: 'attestation', term: randomTerm(random), node: randomNode(random) }),
    }),
    check: (value) => {
      const shared = {
        plan: check.isPlan,
        planHash: check.isHex(64),
        seconds: check.isInt(1),
        token: check.isText(1, 2_048),
      };
      return (
        check.isShape({ ...shared, purpose: check.isOneOf('approval') })(value) ||
        check.isShape({
          ...shared,
          purpose: check.isOneOf('attestation'),
          term: check.isTerm,
          node: check.isNodeId,
        })(value)
      );
    },
    call: wrapInMiddleware('RequestApproval', contract.requestApproval.input),
  },
  {
    name: 'TakeTerm',
    make: (random) => ({
      plan: randomPlan(random),
      planHash: random.hex(64),
      approvalId: random.once(2) ? null : random.hex(32),
    }),
    check: check.isShape({
      plan: check.isPlan,
      planHash: check.isHex(64),
      approvalId: check.orNull(text),
    }),
    call: wrapInMiddleware('TakeTerm', contract.takeTerm.input),
  },
  {
    name: 'Fence',
    make: (random) => ({
      ...randomClaim(random),
      holder: randomNode(random),
      planHash: random.hex(64),
      pass: random.between(1, 10_000),
      waitedMs: 1.5,
      approvalId: null,
    }),
    check: check.isShape({
      ...claimShape,
      holder: check.isNodeId,
      planHash: check.isHex(64),
      pass,
      waitedMs: waited,
      approvalId: check.orNull(text),
    }),
    call: wrapInMiddleware('Fence', contract.fence.input),
  },
  {
    name: 'ReleaseKey',
    make: (random) => ({ ...randomClaim(random), candidate: randomNode(random) }),
    check: check.isShape({ ...claimShape, candidate: check.isNodeId }),
    call: wrapInMiddleware('ReleaseKey', contract.releaseKey.input),
  },
  {
    name: 'Verify',
    make: (random) => ({
      ...randomClaim(random),
      holder: randomNode(random),
      pass: 1,
      waitedMs: 0,
      baseline: random.once(2) ? null : random.below(1e9),
    }),
    check: check.isShape({
      ...claimShape,
      holder: check.isNodeId,
      pass,
      waitedMs: waited,
      baseline: check.orNull(check.isInt(0)),
    }),
    call: wrapInMiddleware('Verify', contract.verify.input),
  },
  {
    name: 'Settle',
    make: randomClaim,
    check: check.isShape(claimShape),
    call: wrapInMiddleware('Settle', contract.settle.input),
  },
  {
    name: 'Rejoin',
    make: (random) => ({ ...randomClaim(random), node: randomNode(random) }),
    check: check.isShape({ ...claimShape, node: check.isNodeId }),
    call: wrapInMiddleware('Rejoin', contract.rejoin.input),
  },
  {
    name: 'Reinstate',
    make: (random) => ({ ...randomClaim(random), holder: randomNode(random) }),
    check: check.isShape({ ...claimShape, holder: check.isNodeId }),
    call: wrapInMiddleware('Reinstate', contract.reinstate.input),
  },
  {
    name: 'answer',
    make: (random) => ({
      answer: random.pick(['approved', 'denied']),
      approvalId: random.hex(32),
      by: ['x'],
      sentence: 'Approved.',
    }),
    check: check.isShape({
      answer: check.isOneOf('approved', 'denied'),
      approvalId: check.isHex(32),
      by: check.isList(text),
      sentence: check.isText(1, 2_000),
    }),
    call: async (value) =>
      parseWith(contract.requestApproval.answer, value, { what: 'answer', code: 'InputInvalid' }),
  },
];

const taskInput = target<Input>({
  name: 'task-input',
  about:
    'functions/failover/contract.ts through functions/middleware/handler.ts, and the output of SendTaskSuccess',
  make: (random, valid) => {
    const task = random.below(tasks.length);
    const value = (tasks[task] as TaskSpec).make(random);
    return {
      task,
      value: valid ? value : random.once(8) ? weirdText(random) : mutate(random, value),
    };
  },
  run: async ({ task, value }): Promise<Outcome> => {
    const { name, call, check: isValid } = tasks[task] as TaskSpec;
    const found = await call(value);
    // The clone drops the hidden fields that a workflow of another build added.
    check.assertValid(isValid, structuredClone(found), `an input of ${name}`);
    ensureEqual(normalizeText(restoreUnknownFields(found)), normalizeText(value), 'the input');
    return 'accepted';
  },
});

const names = [
  'BATON_TABLE',
  'BATON_KMS_KEY',
  'BATON_STATE_MACHINE',
  'BATON_FENCE_DOCUMENT',
  'BATON_REJOIN_DOCUMENT',
  'BATON_TOPIC',
] as const;
const flags = ['BATON_DRY_RUN', 'BATON_APPROVAL_REQUIRED'] as const;

const env = target<{ values: Record<string, string> }>({
  name: 'environment',
  about: 'functions/middleware/environment.ts',
  make: (random, valid) => {
    const values: Record<string, string> = {};
    for (const name of names) {
      const good =
        name === 'BATON_STATE_MACHINE' || name === 'BATON_TOPIC'
          ? `arn:aws:x:${random.hex(4)}`
          : `name-${random.hex(2)}`;
      if (!valid && random.once(6)) {
        if (random.once(2)) values[name] = weirdText(random).replaceAll('\0', '');
      } else values[name] = good;
    }
    for (const name of flags) {
      if (valid || !random.once(6)) {
        values[name] = valid
          ? random.pick(['true', 'false'])
          : weirdText(random).replaceAll('\0', '');
      }
    }
    return { values };
  },
  run: ({ values }) => {
    for (const name of [...names, ...flags]) delete process.env[name];
    Object.assign(process.env, values);
    const found: Record<string, unknown> = Object.fromEntries(
      names.map((name) => [name, readEnv(name)]),
    );
    for (const name of flags) {
      ensure(readEnv(name) === (process.env[name] === 'true'), `${name} is another`);
    }
    for (const name of names) {
      const minLength = name === 'BATON_KMS_KEY' ? 1 : 3;
      ensure(
        found[name] === process.env[name] && check.isText(minLength, Infinity)(found[name]),
        `${name} is another`,
      );
    }
    for (const name of ['BATON_STATE_MACHINE', 'BATON_TOPIC']) {
      ensure(String(found[name]).startsWith('arn:'), `${name} is no ARN`);
    }
    return 'accepted';
  },
  close: () => {
    for (const name of [...names, ...flags]) delete process.env[name];
  },
});

export const contractTargets: readonly Target[] = [taskInput, env];
