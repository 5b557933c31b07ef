import { describe, expect, test } from 'vitest';
import {
  compileClaim,
  compileClosing,
  compileOpening,
  compileRaising,
} from '../../../adapters/aws/stores/arbiter.ts';
import { toItem } from '../../../adapters/aws/stores/items.ts';
import { buildClaim } from '../../../core/safety/arbiter.ts';
import type { Call } from '../../safety/sim/cloud/clients.ts';
import { tableName } from '../../safety/sim/node/guard-run.ts';
import { amber, attempt, v } from '../../support/core.ts';
import { evaluateAccess, type Identity } from './ask.ts';
import { signs } from './denied/gate.ts';
import { signingKeys, stacks } from './denied/names.ts';
import { toAccessRequests } from './requests.ts';

/** The calls of active-active signing, with the inputs that are really sent. */

const duty = { kind: 'consensus', height: 5, round: 0, step: 2 } as const;
const claim = buildClaim({
  validator: v,
  node: amber,
  duty,
  claimed: { content: 'a'.repeat(64), signature: 'QQ==', time: null },
});
const sealed = { node: amber, term: 1, box: 'Ym94', dataKey: 'a2V5', grantToken: 'g' };
const member = {
  validator: v,
  node: amber,
  version: 1,
  sealed,
  by: 'kim',
  atMs: 1,
  pk: `member#${v}#${amber}`,
};

const tagged = (suffix: string): Identity => ({
  policy: 'NodePolicy+GateNodePolicy+SigningNodePolicy',
  name: 'baton-node-amber',
  tags: {
    'baton-node': amber,
    'baton-validator': suffix === '' ? v : 'other',
    ...(suffix === '' ? {} : { [`baton-validator${suffix}`]: v }),
  },
});
const get = (pk: string) => ({
  TableName: tableName,
  Key: { pk: { S: pk } },
  ConsistentRead: true,
});
const custodian: Identity = { role: 'CustodianRole' };
const requester: Identity = { role: 'RequesterRole' };

const calls: readonly (readonly [string, Identity, string, object])[] = [
  ...['', '-2', '-3', '-4'].flatMap((suffix): (readonly [string, Identity, string, object])[] => [
    [
      `a node claims (baton-validator${suffix})`,
      tagged(suffix),
      'UpdateItem',
      compileClaim(claim, tableName),
    ],
    [
      `a node claims in a lane (baton-validator${suffix})`,
      tagged(suffix),
      'UpdateItem',
      compileClaim(
        { ...claim, lane: '0xabvote', duty: { kind: 'eip3076', slot: 0, source: 1, target: 2 } },
        tableName,
      ),
    ],
    [
      `a node reads its membership (baton-validator${suffix})`,
      tagged(suffix),
      'GetItem',
      get(`member#${v}#${amber}`),
    ],
    [
      `a node reads its admission to a restored table (baton-validator${suffix})`,
      tagged(suffix),
      'GetItem',
      get(`member#${v}#${amber}#table`),
    ],
    [
      `a node reads the arbiter (baton-validator${suffix})`,
      tagged(suffix),
      'GetItem',
      get(`arbiter#${v}`),
    ],
    [
      `a node reads a lane (baton-validator${suffix})`,
      tagged(suffix),
      'GetItem',
      get(`arbiter#${v}#0xabvote`),
    ],
  ]),
  [
    'a custodian opens',
    custodian,
    'UpdateItem',
    compileOpening({ validator: v, startingWatermark: duty, attempt: attempt('e') }, tableName),
  ],
  [
    'a custodian opens a lane',
    custodian,
    'UpdateItem',
    compileOpening(
      { validator: v, lane: 'ablock', startingWatermark: duty, attempt: attempt('e') },
      tableName,
    ),
  ],
  [
    'a custodian raises a restored arbiter',
    custodian,
    'UpdateItem',
    compileRaising({ validator: v, version: 1, watermark: duty, attempt: attempt('r') }, tableName),
  ],
  [
    'a custodian admits a member to a restored table',
    custodian,
    'PutItem',
    { TableName: tableName, Item: toItem({ pk: `${member.pk}#table`, table: 'copy' }) },
  ],
  [
    'a custodian closes',
    custodian,
    'UpdateItem',
    compileClosing({ validator: v, attempt: attempt('c') }, tableName),
  ],
  [
    'a custodian adds',
    custodian,
    'PutItem',
    {
      TableName: tableName,
      Item: toItem(member),
      ConditionExpression: 'attribute_not_exists(#pk)',
      ExpressionAttributeNames: { '#pk': 'pk' },
    },
  ],
  ...[custodian, requester].flatMap((identity): (readonly [string, Identity, string, object])[] => [
    [`${JSON.stringify(identity)} reads the arbiter`, identity, 'GetItem', get(`arbiter#${v}`)],
    [
      `${JSON.stringify(identity)} reads a membership`,
      identity,
      'GetItem',
      get(`member#${v}#${amber}`),
    ],
  ]),
];

const [signingKey = ''] = signingKeys;
const inKms: readonly (readonly [string, Identity, string, Readonly<Record<string, string>>])[] = [
  ...['', '-2', '-3', '-4'].map(
    (suffix) =>
      [`a node signs (baton-validator${suffix})`, tagged(suffix), 'kms:Sign', signs()] as const,
  ),
  ['a node checks that the key is its validator’s', tagged(''), 'kms:GetPublicKey', {}],
  ['a custodian checks the key before opening the arbiter', custodian, 'kms:GetPublicKey', {}],
  ['doctor reads the public key', { policy: 'DoctorPolicy', name: 'kim' }, 'kms:GetPublicKey', {}],
  [
    'doctor checks who else may sign',
    { policy: 'DoctorPolicy', name: 'kim' },
    'kms:GetKeyPolicy',
    {},
  ],
];

describe('is allowed with a key in KMS', () => {
  test.each(inKms)('%s', async (_, identity, action, context) => {
    expect(
      await evaluateAccess(stacks.home, { who: identity, action, resource: signingKey, context }),
    ).toMatchObject({
      allowed: true,
    });
  });
});

describe('is allowed', () => {
  test.each(calls)('%s', async (_, identity, action, input) => {
    const call = { actor: 'x', service: 'dynamo', action, input } as unknown as Call;
    for (const question of toAccessRequests(stacks.home, identity, call)) {
      expect(await evaluateAccess(stacks.home, question), question.action).toMatchObject({
        allowed: true,
      });
    }
  });
});
