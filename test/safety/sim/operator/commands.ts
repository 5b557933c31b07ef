import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import { apply } from '../../../../cli/operations/apply/apply.ts';
import { exportKey } from '../../../../cli/commands/export-key/export-key.ts';
import { importKey } from '../../../../cli/commands/import-key/import-key.ts';
import { failover } from '../../../../cli/operations/move/failover.ts';
import { gate } from '../../../../cli/operations/gate/gate.ts';
import { lowerFloor } from '../../../../cli/operations/move/lower-floor.ts';
import { pause, resume } from '../../../../cli/operations/pause/pause.ts';
import { readmit } from '../../../../cli/commands/readmit/readmit.ts';
import { retire } from '../../../../cli/commands/retire/retire.ts';
import { seal } from '../../../../cli/operations/seal/seal.ts';
import { undo } from '../../../../cli/commands/undo/undo.ts';
import type { Context } from '../../../../cli/operations/context.ts';
import type { CommandResult } from '../../../../cli/io/output.ts';
import type { ValidatorId } from '../../../../core/safety/ids.ts';
import type { Prng } from '../prng.ts';
import { firstKey, keys, type Key } from './keys.ts';
import type { Stack } from './stack.ts';
import {
  colors,
  formatEntry,
  nodeName,
  watchedKey,
  type Entry,
  type Policy,
} from './validators.ts';

/**
 * The commands that the operator may type. Any of them can be drawn for any validator at any time.
 * `fits` only makes a command likelier where it could be accepted, so that long chains of accepted
 * commands occur.
 */

/** One validator id in one stack. */
export interface Target {
  readonly stack: Stack;
  readonly otherStack: Stack;
  readonly id: ValidatorId;
  readonly custody: Entry['custody'];
  /** False for a stack that is meant to get its keys by import. */
  readonly expectsSeal: boolean;
  readonly policy: Policy;
  readonly random: Prng;
  /** Where the operator keeps files. */
  readonly folder: string;
}

export interface Invocation {
  /** Its arguments, for the log. */
  readonly detail?: string;
  /** Counted under this name instead of the command's. */
  readonly variant?: string;
  /** Defaults to the usual custodian. */
  readonly by?: string;
  readonly run: (context: Context) => Promise<CommandResult>;
}

export interface Command {
  readonly name: string;
  readonly weight: number;
  /** It continues what another command began, so no run leaves it out. */
  readonly isFollowUp?: true;
  readonly fits: (target: Target) => boolean;
  readonly prepare: (target: Target) => Invocation;
}

const reason = 'Planned work.';
export const secondCustodian = 'arn:aws:sts::123456789012:assumed-role/custodian/kim';
const yes = { yes: true };

const readArbiterPhase = ({ stack, id }: Target): unknown =>
  stack.read(itemKeys.arbiter(id))?.['phase'];
const wasEnrolled = (target: Target): boolean =>
  target.stack.lease(target.id) !== undefined || readArbiterPhase(target) !== undefined;
const isEnrolled = (target: Target): boolean =>
  target.stack.config(target.id) !== undefined && wasEnrolled(target);
const hasOpenArbiter = (target: Target): boolean => readArbiterPhase(target) === 'open';
const lacksMember = ({ stack, id }: Target): boolean =>
  stack.config(id)?.nodes.some((node) => !stack.read(itemKeys.member(id, node.id))?.['sealed']) ===
  true;
const mayRetire = (target: Target): boolean => isEnrolled(target) && !hasOpenArbiter(target);
export const isRetired = ({ stack, id }: Target): boolean =>
  stack.read(itemKeys.config(id))?.['retired'] !== undefined;
const isMovable = (target: Target): boolean =>
  target.custody === 'release' && isEnrolled(target) && !target.stack.states.running;
const isPaused = ({ stack, id }: Target): boolean =>
  stack.read(itemKeys.pause(id))?.['reason'] !== undefined;

/** The key that was last sealed or imported under this id. */
const sealedKey = ({ stack, id }: Target): Key | undefined => {
  const staged = stack.read(itemKeys.stagedVault(id))?.['vault'] as
    { publicKey: string } | undefined;
  const publicKey = staged?.publicKey ?? stack.read(itemKeys.vault(id))?.['publicKey'];
  return keys.find((key) => key.publicKey === publicKey);
};

const changesKey = ({ stack, id }: Target, key: Key | undefined): boolean => {
  const config = stack.config(id);
  return config !== undefined && key !== undefined && watchedKey(config) !== key.publicKey;
};

const exportFile = ({ folder, id }: Target, to: Stack): string =>
  join(folder, `${id}.for-${to.name}.json`);

export const writeNewFile = ({ folder, random }: Target, text: string): string => {
  const file = join(folder, random.hex(6));
  writeFileSync(file, text);
  return file;
};

const writeValidators = (target: Target, key: Key): string => {
  const { stack, id, random, custody, policy } = target;
  const holder = random.pick(colors);
  const entry = { stack: stack.name, id, key, custody, holder, maxPerDay: 99 + random.int(2) };
  const validators = [formatEntry(entry, policy)];
  return writeNewFile(target, JSON.stringify({ version: 1, validators }));
};

export const prepareSeal = (target: Target, key: Key, replace: boolean): Invocation => {
  const keyFile = writeNewFile(target, key.text);
  const file = target.random.chance(0.7) ? writeValidators(target, key) : undefined;
  return {
    detail: `${key.name}${file === undefined ? '' : ' --file'}`,
    run: (context) => seal(context, target.id, keyFile, { replace, file }),
  };
};

const drawSeal = (target: Target, replace: boolean): Invocation => {
  const own = keys.filter(({ home }) => home === target.stack.name);
  const reused = own.includes(firstKey) && target.random.chance(0.4);
  return prepareSeal(target, reused ? firstKey : target.random.pick(own), replace);
};

const applyVariant = (target: Target, key: Key): string => {
  const { stack, id } = target;
  if (wasEnrolled(target)) return changesKey(target, key) ? 'key change' : 'change';
  const isUsed = [...stack.machines.values()].some(
    ({ options: { config } }) => config.id !== id && watchedKey(config) === key.publicKey,
  );
  return isUsed ? 'second id' : 'enrol';
};

/** The operator makes the statement without checking it. It does not prove a fence. */
export const prepareApply = (target: Target, key: Key): Invocation => {
  const file = writeValidators(target, key);
  const attest = 'I believe that the old signer was shut down last week.';
  return {
    detail: key.name,
    variant: `apply (${applyVariant(target, key)})`,
    run: (context) => apply(context, file, { ...yes, attest }),
  };
};

export const applyCommand: Command = {
  name: 'apply',
  isFollowUp: true,
  weight: 8,
  fits: (target) => {
    const key = sealedKey(target);
    if (key === undefined || isRetired(target)) return false;
    return !isEnrolled(target) || changesKey(target, key);
  },
  prepare: (target) => {
    const sealed = target.random.chance(0.9) ? sealedKey(target) : undefined;
    return prepareApply(target, sealed ?? target.random.pick(keys));
  },
};

const drawNode = ({ stack, id, random }: Target): string =>
  nodeName(stack.name, id, random.pick(colors));

export const prepareGate = (target: Target, subcommand: 'add' | 'remove' | 'close'): Invocation => {
  const node = subcommand === 'close' ? undefined : drawNode(target);
  return {
    detail: node ?? '',
    run: (context) => gate(context, { subcommand, validator: target.id, node }, yes),
  };
};

const move = (kind: 'failover' | 'switchover'): Command => ({
  name: kind,
  weight: 3,
  fits: isMovable,
  prepare: ({ id }) => ({ run: (context) => failover(context, id, { kind, reason, wait: false }) }),
});

export const commands: readonly Command[] = [
  {
    name: 'seal',
    weight: 1.5,
    fits: (target) => target.expectsSeal && sealedKey(target) === undefined,
    prepare: (target) => drawSeal(target, false),
  },
  {
    name: 'seal --replace',
    weight: 0.8,
    fits: (target) => target.expectsSeal && sealedKey(target) !== undefined,
    prepare: (target) => drawSeal(target, true),
  },
  applyCommand,
  {
    name: 'undo',
    weight: 1,
    fits: (target) =>
      isRetired(target) || target.stack.table.items.has(itemKeys.configBefore(target.id)),
    prepare: ({ id }) => ({ run: (context) => undo(context, id, yes) }),
  },
  {
    name: 'retire',
    weight: 1.5,
    fits: mayRetire,
    prepare: ({ id }) => ({ run: (context) => retire(context, id, yes) }),
  },
  {
    name: 'retire --stop',
    weight: 0.4,
    fits: (target) => mayRetire(target) || isRetired(target),
    prepare: ({ id }) => ({ run: (context) => retire(context, id, { ...yes, stop: true }) }),
  },
  {
    name: 'retire --stop --attest',
    weight: 2,
    fits: (target) => isRetired(target) && target.stack.lease(target.id)?.phase === 'FENCING',
    prepare: ({ stack, id }) => {
      stack.destroyNodes(id);
      const options = { ...yes, stop: true, attest: 'I terminated both of its instances.' };
      return { by: secondCustodian, run: (context) => retire(context, id, options) };
    },
  },
  {
    name: 'export-key',
    isFollowUp: true,
    weight: 8,
    fits: (target) => isRetired(target) && !existsSync(exportFile(target, target.otherStack)),
    prepare: (target) => {
      const { id, otherStack } = target;
      const options = { ...yes, to: otherStack.keyId, out: exportFile(target, otherStack) };
      return { run: (context) => exportKey(context, id, options) };
    },
  },
  {
    name: 'import-key',
    isFollowUp: true,
    weight: 16,
    fits: (target) =>
      existsSync(exportFile(target, target.stack)) && sealedKey(target) === undefined,
    prepare: (target) => {
      const to = target.random.chance(0.9) ? target.stack : target.otherStack;
      return { run: (context) => importKey(context, exportFile(target, to)) };
    },
  },
  {
    name: 'gate add',
    isFollowUp: true,
    weight: 4,
    fits: (target) => hasOpenArbiter(target) && lacksMember(target),
    prepare: (target) => prepareGate(target, 'add'),
  },
  {
    name: 'gate remove',
    weight: 0.5,
    fits: hasOpenArbiter,
    prepare: (target) => prepareGate(target, 'remove'),
  },
  {
    name: 'gate close',
    weight: 2,
    fits: hasOpenArbiter,
    prepare: (target) => prepareGate(target, 'close'),
  },
  move('switchover'),
  move('failover'),
  {
    name: 'pause',
    weight: 0.15,
    fits: isEnrolled,
    prepare: ({ id }) => ({ run: (context) => pause(context, [id], { reason }) }),
  },
  {
    name: 'resume',
    weight: 2,
    fits: isPaused,
    prepare: ({ id }) => ({ run: (context) => resume(context, [id], {}) }),
  },
  {
    name: 'readmit',
    weight: 0.3,
    fits: (target) => isEnrolled(target) && target.stack.states.executions.size > 0,
    prepare: (target) => {
      const node = drawNode(target);
      return { detail: node, run: (context) => readmit(context, target.id, node, { reason }) };
    },
  },
  {
    name: 'lower-floor',
    weight: 0.5,
    fits: (target) => isMovable(target) && target.stack.states.executions.size > 0,
    prepare: ({ id }) => ({
      run: (context) => lowerFloor(context, id, { ...yes, reason, wait: false }),
    }),
  },
];
