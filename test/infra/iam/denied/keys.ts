import { contextKeys } from '../requests.ts';
import { deniedTo, onCustodyKey } from './calls.ts';
import {
  account,
  grant,
  role,
  roleArn,
  sameKey,
  sealedFor,
  vaulted,
  type Denied,
} from './names.ts';

/** Denied attempts to decrypt, move or grant access to a sealed validator key. */

export const keys: readonly Denied[] = [
  ...deniedTo(role('ReleaseKey'), {
    'release-key opens the sealed key': onCustodyKey('Decrypt', vaulted),
    'release-key seals another key': onCustodyKey('GenerateDataKey', vaulted),
    'release-key passes on what was sealed for another node': onCustodyKey('ReEncryptFrom', {
      ...sealedFor('1'),
      ...sameKey,
    }),
    'release-key seals for no node at all': onCustodyKey('ReEncryptTo', { ...vaulted, ...sameKey }),
    'release-key moves the sealed key under another key': onCustodyKey('ReEncryptTo', {
      ...sealedFor('2'),
      'kms:ReEncryptOnSameKey': 'false',
    }),
    'a grant to a role that is not a node': onCustodyKey(
      'CreateGrant',
      grant({ 'kms:GranteePrincipal': roleArn('baton-assess') }),
    ),
    'a grant into another account': onCustodyKey(
      'CreateGrant',
      grant({ 'kms:GranteePrincipal': 'arn:aws:iam::999999999999:role/baton-node-amber' }),
    ),
    'a grant to an operator': onCustodyKey(
      'CreateGrant',
      grant({ 'kms:GranteePrincipal': `arn:aws:iam::${account}:user/robin` }),
    ),
    'a grant to itself': onCustodyKey(
      'CreateGrant',
      grant({
        'kms:GranteePrincipal': `arn:aws:sts::${account}:assumed-role/baton-release-key/x`,
      }),
    ),
    'a grant for more than Decrypt': onCustodyKey(
      'CreateGrant',
      grant({ 'kms:GrantOperations': ['Decrypt', 'GenerateDataKey'] }),
    ),
    'a grant to grant': onCustodyKey(
      'CreateGrant',
      grant({ 'kms:GrantOperations': ['CreateGrant'] }),
    ),
    'a grant for more contexts than one': onCustodyKey(
      'CreateGrant',
      grant({ 'kms:GrantConstraintType': 'EncryptionContextSubset' }),
    ),
    'a grant without a constraint': onCustodyKey('CreateGrant', {
      'kms:GranteePrincipal': roleArn('baton-node-amber'),
      'kms:GrantOperations': ['Decrypt'],
      'kms:CallerAccount': account,
    }),
    'a grant for every term': onCustodyKey('CreateGrant', {
      ...contextKeys({ validator: 'hub-1', node: 'i-1' }),
      'kms:GrantConstraintType': 'EncryptionContextEquals',
      'kms:GrantOperations': ['Decrypt'],
      'kms:GranteePrincipal': roleArn('baton-node-amber'),
    }),
    'a grant for every node': onCustodyKey('CreateGrant', {
      ...contextKeys({ validator: 'hub-1', term: '2' }),
      'kms:GrantConstraintType': 'EncryptionContextEquals',
      'kms:GrantOperations': ['Decrypt'],
      'kms:GranteePrincipal': roleArn('baton-node-amber'),
    }),
    'a grant for every validator': onCustodyKey('CreateGrant', {
      ...contextKeys({ node: 'i-1', term: '2' }),
      'kms:GrantConstraintType': 'EncryptionContextEquals',
      'kms:GrantOperations': ['Decrypt'],
      'kms:GranteePrincipal': roleArn('baton-node-amber'),
    }),
    'release-key revokes a grant': onCustodyKey('RevokeGrant'),
  }),
  ...deniedTo(role('Reinstate'), {
    'reinstate opens a released key': onCustodyKey('Decrypt', sealedFor('2')),
  }),
  ...deniedTo(role('Rejoin'), {
    'rejoin gives a grant, even through EC2': onCustodyKey(
      'CreateGrant',
      grant({
        'kms:GrantIsForAWSResource': 'true',
        'kms:ViaService': 'ec2.us-east-1.amazonaws.com',
      }),
    ),
  }),
  ...deniedTo(role('Assess'), { 'assess gives a grant': onCustodyKey('CreateGrant', grant()) }),
  ...deniedTo(role('Fence'), {
    'fence seals a key for a node': onCustodyKey('ReEncryptTo', { ...sealedFor('2'), ...sameKey }),
  }),
  ...deniedTo(role('Answer'), { 'answer gives a grant': onCustodyKey('CreateGrant', grant()) }),
];
