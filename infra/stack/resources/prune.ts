/** The daily removal of old grants and items. No other role may revoke a grant. */
import { getArn, type Resources } from '../helpers/cloudformation.ts';
import { allow, allowItems, deny } from '../helpers/iam.ts';
import { lambda, retryThenDeadLetter } from '../helpers/lambda.ts';
import { listItemNames, putItems, readItems, sendDeadLetters } from '../helpers/statements.ts';
import { retryPolicy, schedule } from '../helpers/triggers.ts';

export const prune = {
  ...lambda('Prune', {
    condition: 'Home',
    entry: 'prune/prune.ts',
    description: 'Revokes the grants of past terms, and deletes the items of old moves.',
    // The first run may find the grants of several years.
    timeoutSeconds: 900,
    memoryMb: 512,
    onFailure: retryThenDeadLetter(3600),
    statements: [
      listItemNames,
      readItems([
        'lease#*',
        'approvals#*',
        'batch#*#approval',
        'config##drains',
        'watch##machines#home',
      ]),
      putItems('Stamp', ['stamp#*']),
      allowItems('DeleteOld', 'dynamodb:DeleteItem', [
        'stamp#*',
        'approval#*',
        'looks#*',
        'batch#*',
        'approvals##incident#*',
        'incident#*',
        'slack#*',
        'watch##alert#*',
        'fence#*',
      ]),
      // The records of power cuts share the prefix of a term's fence commands.
      deny('KeepPowerCuts', 'dynamodb:DeleteItem', getArn('LeaseTable'), {
        'ForAnyValue:StringLike': { 'dynamodb:LeadingKeys': ['fence#*#cut#*'] },
      }),
      // IAM cannot limit a revocation to certain grants.
      allow('RevokeOld', ['kms:ListGrants', 'kms:RevokeGrant'], getArn('CustodyKey')),
      sendDeadLetters,
    ],
  }),
  PruneSchedule: schedule({
    condition: 'Home',
    description: 'Removes what old moves have left behind.',
    rate: 'rate(1 day)',
    retry: retryPolicy(3600, 4),
    target: getArn('PruneFunction'),
  }),
} satisfies Resources;
