/**
 * The groups through which IAM users assume the roles for people, and the role of a single
 * operator. docs/guides/people.md shows how to use them.
 */
import type { StackRole } from '../../../core/config/roles.ts';
import type { ConditionName } from '../conditions.ts';
import {
  iamArn,
  prefixed,
  ref,
  stack,
  when,
  type Resource,
  type Resources,
} from '../helpers/cloudformation.ts';
import { allow, inlinePolicy, role, trustUsers } from '../helpers/iam.ts';

/** Not called STACK-requesters, which an existing account may already have. */
const group = (name: StackRole, condition: ConditionName = 'HumanRoles'): Resource => ({
  Type: 'AWS::IAM::Group',
  Condition: condition,
  Properties: {
    GroupName: prefixed(`assume-${name}`),
    Policies: [
      inlinePolicy('assume', [allow('Assume', 'sts:AssumeRole', iamArn(`role/${stack}-${name}`))]),
    ],
  },
});

export const people = {
  RequesterGroup: group('requester'),
  ApproverGroup: group('approver'),
  CustodianGroup: group('custodian'),
  DeployerGroup: group('deployer'),
  OperatorGroup: group('operator', 'HasOperatorRole'),
  // With SingleOperator, the three policies no longer deny each other's routes of the API.
  OperatorRole: role({
    condition: 'HasOperatorRole',
    name: 'operator',
    trust: [trustUsers],
    managedPolicies: [
      ref('RequesterPolicy'),
      ref('ApproverPolicy'),
      ref('CustodianPolicy'),
      ref('DoctorPolicy'),
      when('CarriesTo', ref('CarryPolicy')),
    ],
  }),
} satisfies Resources;
