import { isRecord } from '../../../core/config/chain-rules.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { checkKmsKey } from '../../../core/config/kms-key.ts';
import type { KmsKeyFacts } from '../stack/stack-reader.ts';
import { fail, diagnose, ok, checkObserved, type Diagnosis } from './finding.ts';
import { toRoleKey } from '../../../core/config/independence.ts';

/**
 * Checks a validator key that is held in KMS. Any other principal that may call kms:Sign on it
 * bypasses the arbiter, and no lease or fence can stop that. The key policy should therefore deny
 * kms:Sign to all but the nodes.
 */

const toArray = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [value]);
const isEveryone = (principal: unknown): boolean =>
  principal === '*' || (isRecord(principal) && toArray(principal['AWS']).includes('*'));
const comparisons = ['ArnNotEquals', 'ArnNotLike', 'StringNotEquals'];

/**
 * The principals that a statement exempts from a denial of kms:Sign to everyone. Null if the
 * statement is not such a denial, or has other conditions too.
 */
const findExemptPrincipals = (statement: unknown): readonly unknown[] | null => {
  if (
    !isRecord(statement) ||
    statement['Effect'] !== 'Deny' ||
    !isEveryone(statement['Principal']) ||
    statement['NotAction'] !== undefined
  ) {
    return null;
  }
  if (!toArray(statement['Action']).some((action) => action === 'kms:Sign' || action === 'kms:*')) {
    return null;
  }
  const [condition, ...others] = Object.entries(
    isRecord(statement['Condition']) ? statement['Condition'] : {},
  );
  if (condition === undefined || others.length > 0) return null;
  const [operator, values] = condition;
  if (!comparisons.includes(operator) || !isRecord(values)) return null;
  return Object.keys(values).join() === 'aws:PrincipalArn'
    ? toArray(values['aws:PrincipalArn'])
    : null;
};

/** Whether a key policy denies kms:Sign to everyone except these nodes' roles. */
export const onlyNodesSign = (policy: unknown, nodes: ValidatorConfig['nodes']): boolean => {
  const roles = nodes.map(({ principal }) => toRoleKey(principal));
  const isNode = (arn: unknown): boolean =>
    typeof arn === 'string' && !/[*?]/.test(arn) && roles.includes(toRoleKey(arn));
  return (
    isRecord(policy) &&
    toArray(policy['Statement']).some(
      (statement) => findExemptPrincipals(statement)?.every(isNode) === true,
    )
  );
};

const permissionHint =
  'Check that your role has DoctorPolicy, that the stack’s SigningKeyArns lists the key, and that the key is enabled.';

export const checkKmsKeyUsable = ({ key, publicKey }: KmsKeyFacts): Diagnosis =>
  checkObserved(key, permissionHint, (found) => {
    const problem = checkKmsKey(found, publicKey);
    return problem === null
      ? ok('The key in KMS is usable and belongs to this validator.')
      : fail(
          `The key in KMS cannot sign for this validator: ${problem}.`,
          'Correct kmsKey in validators.yaml, then: baton plan validators.yaml',
        );
  });

export const checkKmsSigners = ({ policy }: KmsKeyFacts, { nodes }: ValidatorConfig): Diagnosis =>
  checkObserved(policy, permissionHint, (found) =>
    onlyNodesSign(found, nodes)
      ? ok(
          'Its key policy denies kms:Sign to all but the nodes. Anyone who can edit the policy can lift that.',
        )
      : diagnose(
          'warn',
          'Its key policy does not deny kms:Sign to all but the nodes: anyone else with that permission can bypass the arbiter.',
          'aws kms put-key-policy, with the Deny statement from docs/signing-key-policy.json',
        ),
  );
