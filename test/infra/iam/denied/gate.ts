import type { Context, Identity } from '../ask.ts';
import { call, deniedTo, onTable, type Call } from './calls.ts';
import { attributes, item, role, signingKeys, type Denied } from './names.ts';

/**
 * Denied calls for active-active signing, by operators and by a node of hub-1 that has both
 * policies.
 */

const own: Identity = {
  policy: 'NodePolicy+GateNodePolicy',
  name: 'baton-node-amber',
  tags: { 'baton-node': 'i-0a11ce0000000001', 'baton-validator': 'hub-1' },
};
const plain: Identity = { ...own, policy: 'NodePolicy' };
const fields = ['phase', 'watermark', 'claimed', 'attempt', 'version'];
const claim = (key: string, ...extra: string[]): Call =>
  onTable('UpdateItem', attributes(key, ...fields, ...extra));
const ownMembership = 'member#hub-1#i-0a11ce0000000001';

const [ownKey = '', otherKey = ''] = signingKeys;
/** The request context that KMS evaluates when the signer uses its validator's key. */
export const signs = (
  options: Readonly<Record<string, string>> = {},
): Readonly<Record<string, string>> => ({
  'aws:ResourceTag/baton-validator': 'hub-1',
  'kms:SigningAlgorithm': 'ED25519_SHA_512',
  'kms:MessageType': 'RAW',
  ...options,
});
const without = (key: string): Context =>
  Object.fromEntries(Object.entries(signs()).filter(([name]) => name !== key));
const signer: Identity = { ...own, policy: 'NodePolicy+GateNodePolicy+SigningNodePolicy' };
const sign = (context: Context): Call => call('kms:Sign', ownKey, context);

const kmsKeys: readonly Denied[] = [
  ...deniedTo(signer, {
    "a node signs with another validator's key": call(
      'kms:Sign',
      otherKey,
      signs({ 'aws:ResourceTag/baton-validator': 'hub-2' }),
    ),
    'a node signs with a key that has no tag': sign(without('aws:ResourceTag/baton-validator')),
    'a node signs by another algorithm': sign(
      signs({ 'kms:SigningAlgorithm': 'ED25519_PH_SHA_512' }),
    ),
    'a node signs without an algorithm in the context': sign(without('kms:SigningAlgorithm')),
    'a node signs a digest': sign(signs({ 'kms:MessageType': 'DIGEST' })),
    'a node signs without a message type in the context': sign(without('kms:MessageType')),
    'a node lets others sign': call('kms:PutKeyPolicy', ownKey),
    'a node gives a key to another validator': call('kms:TagResource', ownKey),
  }),
  ...deniedTo(
    { ...signer, tags: { 'baton-node': 'i-0a11ce0000000001' } },
    { 'a node of no validator signs in KMS': sign(signs()) },
  ),
  ...deniedTo(
    { ...signer, tags: { 'baton-validator': 'hub-1' } },
    { 'a role that is not a node signs in KMS': sign(signs()) },
  ),
  ...deniedTo(own, { 'a member whose key is sealed signs in KMS': sign(signs()) }),
  ...deniedTo(plain, { 'a node of custody release signs in KMS': sign(signs()) }),
  ...deniedTo(
    { ...signer, name: 'baton-node-dogwood' },
    { 'a node that the key policy does not name signs in KMS': sign(signs()) },
  ),
  ...deniedTo(
    { admin: 'somebody' },
    {
      'an administrator signs with a key in KMS': sign(signs()),
      'an administrator grants a key in KMS to others': call('kms:CreateGrant', ownKey),
      'an administrator copies a key in KMS to another Region': call('kms:ReplicateKey', ownKey),
    },
  ),
  ...deniedTo(
    { user: 'sam' },
    { 'a user who may do everything signs with a key in KMS': sign(signs()) },
  ),
  ...['Custodian', 'Requester', 'Approver', 'Deployer', 'Watch', 'ReleaseKey', 'Fence'].flatMap(
    (id) => deniedTo(role(id), { [`${id} signs with a key in KMS`]: sign(signs()) }),
  ),
];

export const gate: readonly Denied[] = [
  ...kmsKeys,
  ...deniedTo(own, {
    "a node claims another validator's duty": claim('arbiter#hub-2'),
    "a node claims in another validator's lane": claim('arbiter#hub-2#avote'),
    'a node claims where its own name only begins': claim('arbiter#hub-10'),
    'a node opens a lane': claim('arbiter#hub-1#avote', 'lane'),
    'a node opens an arbiter': claim('arbiter#hub-1', 'validator'),
    'a claim without attributes in its context': onTable('UpdateItem', item('arbiter#hub-1')),
    'a claim without a key in its context': onTable('UpdateItem', {
      'dynamodb:Attributes': fields,
    }),
    'a member writes a lease': claim('lease#hub-1'),
    'a node replaces the arbiter': onTable('PutItem', attributes('arbiter#hub-1', ...fields)),
    'a node deletes the arbiter, and with it its watermark': onTable(
      'DeleteItem',
      item('arbiter#hub-1'),
    ),
    "a node reads another validator's arbiter": onTable('GetItem', item('arbiter#hub-2')),
    "a node reads another's sealed key": onTable(
      'GetItem',
      item('member#hub-1#i-0b0b000000000002'),
    ),
    'a node makes itself a member': onTable('PutItem', attributes(ownMembership, 'sealed')),
    'a node changes its own membership': onTable('UpdateItem', attributes(ownMembership, 'sealed')),
  }),
  ...deniedTo(plain, {
    'a node of custody release claims': claim('arbiter#hub-1'),
    'a node of custody release reads a membership': onTable('GetItem', item(ownMembership)),
  }),
  ...deniedTo(role('Requester'), {
    'a requester closes an arbiter': onTable(
      'UpdateItem',
      attributes('arbiter#hub-1', 'phase', 'attempt', 'version'),
    ),
    'a requester adds a member': onTable('PutItem', attributes(ownMembership, 'sealed')),
  }),
  ...deniedTo(role('Custodian'), {
    'a custodian deletes an arbiter': onTable('DeleteItem', item('arbiter#hub-1')),
  }),
  ...deniedTo(role('Watch'), {
    'the watch claims a duty': claim('arbiter#hub-1'),
  }),
  ...deniedTo(role('ReleaseKey'), {
    'ReleaseKey writes an arbiter': claim('arbiter#hub-1'),
  }),
];
