import type { ValidatorConfig } from '../../../../core/config/config.ts';
import { validatorId, type ValidatorId } from '../../../../core/safety/ids.ts';
import { chainId } from '../node/guard-run.ts';
import { timing } from '../setup.ts';
import { keys, type Key } from './keys.ts';

/** The entries that the operator writes into validators.yaml. */

export const firstId = validatorId.parse('hub-1');
export const secondId = validatorId.parse('hub-2');

/** Each validator has one node of each color in each stack. */
export const colors = ['amber', 'birch'] as const;
type Color = (typeof colors)[number];

export const nodeName = (stack: string, id: string, color: Color): string =>
  `${stack}-${id}-${color}`;

/** What all validators of a run share. */
export interface Policy {
  readonly kind: 'cometbft' | 'systemd';
  readonly mode: 'auto' | 'approve';
  readonly evidence: readonly string[];
  readonly power: boolean;
  readonly onControlPlaneLoss: 'stop' | 'hold';
}

export interface Entry {
  readonly stack: string;
  readonly id: ValidatorId;
  readonly key: Key;
  readonly custody: ValidatorConfig['custody'];
  readonly holder: Color;
  /** A harmless setting, so that there are changes to apply and to undo. */
  readonly maxPerDay: number;
}

const createNode = ({ stack, id }: Entry, color: Color, power: boolean): unknown => {
  const instance = `i-${Buffer.from(`${stack}${id.slice(-1)}${color.slice(0, 4)}`).toString('hex')}0`;
  return {
    name: nodeName(stack, id, color),
    id: instance,
    principal: `arn:aws:sts::123456789012:assumed-role/node/${instance}`,
    power,
  };
};

const createChain = (kind: Policy['kind'], key: Key): unknown =>
  kind === 'cometbft'
    ? { kind, chainId, publicKey: key.publicKey }
    : {
        kind,
        progressPath: `/${key.name}`,
        progressPointer: '/slot',
        headPath: '/head',
        headPointer: '/slot',
      };

export const formatEntry = (entry: Entry, { kind, power, ...policy }: Policy): unknown => ({
  id: entry.id,
  chain: createChain(kind, entry.key),
  custody: entry.custody,
  holder: nodeName(entry.stack, entry.id, entry.holder),
  nodes: colors.map((color) => createNode(entry, color, power)),
  vantages: [
    { name: 'east', url: 'http://127.0.0.1:1' },
    { name: 'west', url: 'http://127.0.0.1:2' },
  ],
  timing: { ...timing, pollMs: 2_000, leaseMs: 10_000 },
  policy: {
    ...policy,
    approvers: ['role/approver'],
    approvalMs: 20_000,
    maxPerDay: entry.maxPerDay,
    assumptions: {
      lapsed: 'the rate of every clock is within its bound',
      attested: 'the approver has cut the power before',
    },
  },
});

/** The public key whose signatures the probes of this configuration count. */
export const watchedKey = ({ chain }: Pick<ValidatorConfig, 'chain'>): string =>
  keys.find(
    ({ name, publicKey }) =>
      chain['publicKey'] === publicKey || chain['progressPath'] === `/${name}`,
  )?.publicKey ?? '';
