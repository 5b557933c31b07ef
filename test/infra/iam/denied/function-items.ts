import { completeTask, deniedTo, onTable, writeTerm } from './calls.ts';
import { attributes, item, role, type Denied } from './names.ts';

/**
 * Table calls that a function must not make, because they belong to another function or to none.
 */

export const functionItems: readonly Denied[] = [
  ...deniedTo(role('Assess'), {
    'assess takes a term': writeTerm('lease#hub-1'),
    'assess reads the sealed key': onTable('GetItem', item('vault#hub-1')),
    'assess reads an item without a key in the context': onTable('GetItem'),
    'assess names a holder beside its call': onTable(
      'UpdateItem',
      attributes('lease#hub-1', 'pk', 'call', 'holder'),
    ),
    'assess reads a task token': onTable('GetItem', {
      ...item('approval#a'),
      'dynamodb:Select': 'ALL_ATTRIBUTES',
    }),
    'assess queries': onTable('Query', item('lease#hub-1')),
    'assess forgets what is suspected': onTable('PutItem', item('breaker#suspicions')),
    'assess brings back the node that it wants': onTable('PutItem', item('quarantine#hub-1#i-1')),
  }),
  ...deniedTo(role('Watch'), {
    'watch takes a term along with its wake-up signal': onTable(
      'UpdateItem',
      attributes('lease#hub-1', 'pk', 'call', 'term'),
    ),
    'watch writes without attributes in the context': onTable('UpdateItem', item('lease#hub-1')),
    'watch writes the lease': writeTerm('lease#hub-1'),
    'watch ends a freeze': onTable('PutItem', item('breaker#clearance')),
    'watch lifts its own limit': onTable('PutItem', item('breaker#lifted#hub')),
    'watch forgets what is suspected': onTable('DeleteItem', item('breaker#suspicions')),
    'watch writes an approval': onTable('PutItem', item('approval#1')),
    'watch rewrites the history of failovers': onTable('PutItem', item('history#hub-1')),
    'watch pauses': onTable('PutItem', item('pause#hub-1')),
    'watch reads a vault among what it may read': onTable('BatchGetItem', {
      'dynamodb:LeadingKeys': ['config#hub-1', 'vault#hub-1'],
    }),
    "watch writes another vantage's memory": onTable('PutItem', item('watch#hub-1#far')),
    "watch takes over another vantage's watcher": onTable('UpdateItem', item('watcher#far')),
  }),
  ...deniedTo(role('TakeTerm'), {
    'take-term names a holder': writeTerm('lease#hub-1', 'holder'),
    'take-term writes without attributes in the context': onTable(
      'UpdateItem',
      item('lease#hub-1'),
    ),
    "take-term writes a node's report": writeTerm('node#hub-1#i-1'),
    'take-term writes a list of moves': onTable('PutItem', item('batch#0123456789ab')),
    'take-term changes a configuration': onTable('UpdateItem', item('config#hub-1')),
    'take-term undoes a drain': onTable('UpdateItem', item('config##drains')),
    'take-term replaces the lease': onTable('PutItem', item('lease#hub-1')),
    'take-term deletes the lease': onTable('DeleteItem', item('lease#hub-1')),
    'take-term clears the freeze that blocks it': onTable('PutItem', item('breaker#clearance')),
  }),
  ...deniedTo(role('Fence'), {
    'fence moves the right to sign': writeTerm('lease#hub-1', 'holder'),
    'fence publishes a key': writeTerm('lease#hub-1', 'sealed'),
    "fence writes the node's own report": onTable('PutItem', item('node#hub-1#i-1')),
    'fence attests': onTable('PutItem', item('approval#a')),
  }),
  ...deniedTo(role('Settle'), {
    'settle moves the right to sign': writeTerm('lease#hub-1', 'holder'),
    'settle proves a fence': writeTerm('lease#hub-1', 'evidence'),
  }),
  ...deniedTo(role('ReleaseKey'), {
    'release-key proves the fence itself': writeTerm('lease#hub-1', 'evidence'),
    'release-key replaces the sealed key': onTable('PutItem', item('vault#hub-1')),
    'release-key ends the freeze that it is held by': onTable('PutItem', item('breaker#clearance')),
  }),
  ...deniedTo(role('Verify'), { 'verify writes the lease': writeTerm('lease#hub-1') }),
  ...deniedTo(role('Rejoin'), { 'rejoin writes the lease': writeTerm('lease#hub-1') }),
  ...deniedTo(role('RequestApproval'), {
    'request-approval takes the term': writeTerm('lease#hub-1'),
    'request-approval changes a list of moves': onTable('PutItem', item('batch#0123456789ab')),
    'request-approval pauses': onTable('PutItem', item('pause#hub-1')),
  }),
  ...deniedTo(role('Answer'), {
    'answer takes the term': writeTerm('lease#hub-1'),
    'answer points at another record': onTable('PutItem', item('approvals#hub-1')),
    'answer changes a list of moves': onTable('PutItem', item('batch#0123456789ab')),
    'answer adds an approver': onTable('PutItem', item('config#hub-1')),
  }),
  ...deniedTo(role('Watch'), {
    'the watch stores a list of moves': onTable('PutItem', item('batch#0123456789ab')),
    'the watch names the approval of a list': onTable(
      'PutItem',
      item('batch#0123456789ab#approval'),
    ),
  }),
  ...deniedTo(role('TakeRequest'), {
    'take-request adds an approver': onTable('PutItem', item('config#hub-1')),
    'take-request takes the term': writeTerm('lease#hub-1'),
  }),
  ...deniedTo(role('Survey'), {
    'survey reads a task token': onTable('GetItem', {
      ...item('approval#a'),
      'dynamodb:Select': 'ALL_ATTRIBUTES',
    }),
    'survey reads whole requests in a batch': onTable('BatchGetItem', item('approval#a')),
    'survey names the task token in a batch': onTable('BatchGetItem', {
      ...item('approval#a'),
      'dynamodb:Attributes': ['pk', 'token'],
    }),
    'survey acknowledges an alert test': onTable('PutItem', item('alert-test')),
    'survey writes the lease': writeTerm('lease#hub-1'),
    'survey resumes': onTable('DeleteItem', item('pause#hub-1')),
    'survey reconfigures the table': onTable('UpdateTable'),
    'survey ends a freeze': onTable('PutItem', item('breaker#clearance')),
  }),
  ...deniedTo(role('Relay'), {
    'the relay reads a lease': onTable('GetItem', item('lease#hub-1')),
    'the relay reads the code of an alert test': onTable('GetItem', item('alert-test')),
    'the relay writes the lease': writeTerm('lease#hub-1'),
    'the relay acknowledges an alert test': onTable(
      'UpdateItem',
      attributes('alert-test', 'id', 'relays', 'acknowledged'),
    ),
    'the relay writes without attributes in the context': onTable('UpdateItem', item('alert-test')),
  }),
  ...deniedTo(role('FenceTest'), {
    'a fence test writes that a fence was begun': onTable('PutItem', item('fence#hub-1')),
    'a fence test writes a configuration': onTable('PutItem', item('config#hub-1')),
    'a fence test writes the lease': writeTerm('lease#hub-1'),
  }),
  ...deniedTo(role('AlertTest'), {
    'an alert test acknowledges itself': onTable(
      'UpdateItem',
      attributes('alert-test', 'code', 'acknowledged'),
    ),
    'an alert test writes the lease': writeTerm('lease#hub-1'),
  }),
  ...deniedTo(role('Console'), {
    'the console reads a task token': onTable('GetItem', {
      ...item('approval#a'),
      'dynamodb:Select': 'ALL_ATTRIBUTES',
    }),
    'the console reads a sealed key': onTable('GetItem', item('vault#hub-1')),
    'the console pauses': onTable('PutItem', item('pause#hub-1')),
    'the console writes the lease': writeTerm('lease#hub-1'),
  }),
  ...deniedTo(role('Drill'), {
    'a drill writes the lease': writeTerm('lease#hub-1'),
    'a drill ends a pause': onTable('DeleteItem', item('pause#hub-1')),
    'a drill writes that it was': onTable('PutItem', item('history#hub-1')),
    'a drill approves itself': completeTask,
  }),
  ...deniedTo(role('Prune'), {
    'Prune deletes a lease': onTable('DeleteItem', item('lease#hub-1')),
    'Prune deletes a sealed key': onTable('DeleteItem', item('vault#hub-1')),
    'Prune deletes recorded votes': onTable('DeleteItem', item('signed#hub-1')),
    'Prune deletes a power cut': onTable('DeleteItem', item('fence#hub-1#cut#i-1')),
    "Prune deletes a server's orders": onTable('DeleteItem', item('fence##cut#server#1')),
    'Prune writes an approval': onTable('PutItem', item('approval#a')),
    'Prune reads a task token': onTable('GetItem', item('approval#a')),
    'Prune scans whole items': onTable('Scan'),
  }),
  ...deniedTo(role('StartOnAlarm'), {
    'an alarm writes the lease': writeTerm('lease#hub-1'),
    'an alarm lifts its own limit': onTable('PutItem', item('breaker#lifted#hub')),
  }),
  ...deniedTo(
    role('Watch'),
    {
      'a vantage writes the lease': writeTerm('lease#hub-1'),
      'a vantage takes over the home watcher': onTable('UpdateItem', item('watcher#home')),
      'a vantage reads a sealed key': onTable('GetItem', item('vault#hub-1')),
      'a vantage approves': completeTask,
    },
    'vantage',
  ),
];
