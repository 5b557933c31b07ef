import { ServiceError } from '../../../../local/aws/server.ts';
import type { Input } from './clients.ts';

/** IAM may return fewer items than were requested. */
const pageSize = 2;

const toUser = (name: string): Input => ({
  UserName: name,
  Arn: `arn:aws:iam::123456789012:user/${name}`,
});

const toPage = (field: string, items: readonly Input[], input: Input): Input => {
  const start = Number(input['Marker'] ?? 0);
  const end = start + pageSize;
  const IsTruncated = end < items.length;
  return {
    [field]: items.slice(start, end),
    IsTruncated,
    ...(IsTruncated && { Marker: `${end}` }),
  };
};

/** The account's users, roles and groups. */
export class SimIam {
  users = ['jo', 'robin', 'alex'];
  roles = ['node', 'requester', 'custodian', 'approver', 'baton-approver'];
  groups: Record<string, string[]> = { 'baton-assume-approver': ['alex'] };
  /** As by a service control policy. */
  isDenied = false;

  serve(action: string, input: Input): Input {
    if (this.isDenied) throw new ServiceError('AccessDenied', `iam:${action} is denied`);
    if (action === 'ListUsers') return toPage('Users', this.users.map(toUser), input);
    if (action === 'ListRoles') {
      const roles = this.roles.map((RoleName) => ({ RoleName }));
      return toPage('Roles', roles, input);
    }
    if (action !== 'GetGroup') {
      throw new ServiceError('InvalidAction', `iam:${action} is not served here`);
    }
    const members = this.groups[String(input['GroupName'])];
    if (!members) throw new ServiceError('NoSuchEntityException', 'there is no such group');
    return toPage('Users', members.map(toUser), input);
  }
}
