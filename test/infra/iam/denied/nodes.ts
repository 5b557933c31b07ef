import type { Context } from '../ask.ts';
import { call, completeTask, deniedTo, onCustodyKey, onTable } from './calls.ts';
import { account, guardItem, item, node, sealedFor, tableKey, type Denied } from './names.ts';

/**
 * Denied calls by a node. It may only read its lease and its own report, and write that report with
 * the guard's fields.
 */

const own = node();
const ownReport = 'node#hub-1#i-0a11ce0000000001';
const report = (key: string): Context => ({
  'dynamodb:LeadingKeys': [key],
  'dynamodb:Attributes': guardItem,
});

export const nodes: readonly Denied[] = [
  ...deniedTo(own, {
    'a node marks the holder as silent, so that its power is cut immediately': onTable(
      'PutItem',
      report('watch#hub-1#silent#home'),
    ),
    'a node changes its lease': onTable('UpdateItem', item('lease#hub-1')),
    'a node replaces its lease': onTable('PutItem', report('lease#hub-1')),
    'a node deletes its lease': onTable('DeleteItem', item('lease#hub-1')),
    "a node reads another validator's lease": onTable('GetItem', item('lease#hub-2')),
    "a node reads another node's report": onTable('GetItem', item('node#hub-1#i-0b0b000000000002')),
    "a standby writes the active's proof that it gave up": onTable(
      'PutItem',
      report('node#hub-1#i-0b0b000000000002'),
    ),
    'a node reports for another validator': onTable(
      'PutItem',
      report('node#hub-2#i-0a11ce0000000001'),
    ),
    "a node writes an attribute that is not the guard's": onTable('PutItem', {
      'dynamodb:LeadingKeys': [ownReport],
      'dynamodb:Attributes': [...guardItem, 'holder'],
    }),
    'a write without attributes in its context': onTable('PutItem', item(ownReport)),
    'a write without a key in its context': onTable('PutItem', {
      'dynamodb:Attributes': guardItem,
    }),
    'a read without a key in its context': onTable('GetItem'),
    'a node updates its report in part': onTable('UpdateItem', item(ownReport)),
    'a node deletes its report, and with it its highest term seen': onTable(
      'DeleteItem',
      item(ownReport),
    ),
    'a node reads the sealed key at rest': onTable('GetItem', item('vault#hub-1')),
    'a node reads the configuration': onTable('GetItem', item('config#hub-1')),
    'a node reads a task token': onTable('GetItem', item(`approval#${'a'.repeat(32)}`)),
    'a node reads which validators there are': onTable('GetItem', item('fleet')),
    'a node queries, even for its own lease': onTable('Query', item('lease#hub-1')),
    'a node reads the whole table': onTable('Scan'),
    "a node reads another's lease beside its own": onTable('BatchGetItem', {
      'dynamodb:LeadingKeys': ['lease#hub-1', 'lease#hub-2'],
    }),
    'a node writes several items at once': onTable('BatchWriteItem', item(ownReport)),
    'a node reads by PartiQL': onTable('PartiQLSelect', item('lease#hub-1')),
    'a node deletes the table': onTable('DeleteTable'),
    'a node decrypts without a grant': onCustodyKey('Decrypt', sealedFor('2')),
    'a standby decrypts what is sealed for the active': onCustodyKey(
      'Decrypt',
      sealedFor('2', 'i-0b0b000000000002'),
    ),
    'a node seals something': onCustodyKey('GenerateDataKey', sealedFor('2')),
    'a node seals a key for another node': onCustodyKey('ReEncryptFrom', sealedFor('2')),
    'a node gives itself a grant': onCustodyKey('CreateGrant', {
      ...sealedFor('2'),
      'kms:GrantConstraintType': 'EncryptionContextEquals',
      'kms:GrantOperations': ['Decrypt'],
      'kms:GranteePrincipal': `arn:aws:iam::${account}:role/baton-node-amber`,
    }),
    "a node decrypts with the table's key itself": call('kms:Decrypt', tableKey, {
      'kms:CallerAccount': account,
    }),
    'a node approves': completeTask,
    'a node starts a failover': call(
      'states:StartExecution',
      `arn:aws:states:us-east-1:${account}:stateMachine:baton-failover`,
    ),
    'a node fences another': call(
      'ssm:SendCommand',
      `arn:aws:ssm:us-east-1:${account}:document/baton-fence`,
    ),
    'a node releases a key': call(
      'lambda:InvokeFunction',
      `arn:aws:lambda:us-east-1:${account}:function:baton-release-key`,
    ),
  }),
  ...deniedTo(node({ tags: {} }), {
    'a role without tags is not a node': onTable('GetItem', item('lease#hub-1')),
  }),
  ...deniedTo(node({ tags: { 'baton-validator': 'hub-1' } }), {
    'a role without a node tag cannot report': onTable('PutItem', report('node#hub-1#')),
  }),
  ...deniedTo(node({ tags: { 'baton-validator': '*', 'baton-node': '*' } }), {
    'a star in a tag is not a wildcard': onTable('GetItem', item('lease#hub-2')),
  }),
  ...deniedTo(
    node({
      tags: {
        'baton-validator': 'hub-1',
        'baton-validator-2': 'hub-2',
        'baton-node': 'i-0a11ce0000000001',
      },
    }),
    {
      'a node of two validators reads the lease of a third': onTable(
        'GetItem',
        item('lease#hub-3'),
      ),
    },
  ),
];
