import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ServiceError, getText, type Call } from '../../../local/aws/server.ts';
import { findResourcesByType } from '../../../local/aws/sites.ts';
import { evaluateAccess, type Identity } from './ask.ts';
import { account, file, type Policy, type Stack, type Statement } from './stack.ts';

/**
 * The users, groups, MFA devices and permission sets that the commands of docs/guides/people.md create,
 * and the checks that STS makes before one of them assumes a role.
 */

const page = readFileSync(join(dirname(file), 'docs', 'guides', 'people.md'), 'utf8');

const readSection = (heading: string): string => {
  const section = page.split(/^##+ /m).find((text) => text.startsWith(`${heading}\n`));
  if (section === undefined) throw new Error(`docs/guides/people.md has no section ${heading}`);
  return section;
};

export const readBlocks = (heading: string, language: 'sh' | 'ini'): string[] =>
  [...readSection(heading).matchAll(/^```(\w+)\n(.*?)^```/gms)].flatMap(([, found, text = '']) =>
    found === language ? [text] : [],
  );

/** The section's example of a profile, which is the requester's, for any role. */
export const readRoleProfile = (heading: string, role: string): string =>
  readBlocks(heading, 'ini').join('').replaceAll('requester', role);

export const readApprovers = (heading: string): string[] =>
  /`approvers: \[(.*?)\]`/.exec(readSection(heading))?.[1]?.split(', ') ?? [];

/** Logs its arguments on descriptor 3, and prints the name of what it creates or looks up. */
const fakeCommands = String.raw`
exec 3>&1 >/dev/null
rm() { :; }
aws() {
  echo "$*" >&3
  echo "$*" | sed -n -e 's/.* --name \([^ ]*\).*/\1/p' -e "s/.*UserName=='\(.*\)'.*/\1/p"
}
`;

const accessDenied = (message: string): ServiceError => new ServiceError('AccessDenied', message);

export interface User {
  readonly groups: Set<string>;
  device?: string;
  hasKey?: boolean;
  isAdministrator?: boolean;
}

export const userArn = (name: string): string => `arn:aws:iam::${account}:user/${name}`;

export class People {
  readonly users = new Map<string, User>();
  readonly #devices = new Set<string>();
  readonly #unusedCodes = new Set<string>();
  readonly #permissionSets = new Map<string, { policies: string[]; users: string[] }>();
  #stack: Stack;
  #codeCount = 0;

  constructor(stack: Stack) {
    this.#stack = stack;
  }

  /** Follows a later deployment of the stack. */
  redeploy(stack: Stack): void {
    this.#stack = stack;
  }

  /** The IAM user with this ARN. */
  find(arn: string): User | undefined {
    return this.users.get(arn.split(':user/')[1] ?? '');
  }

  /** Runs a shell script, and applies each `aws` command in it. @throws if AWS would refuse one. */
  run(script: string): void {
    const log = execFileSync('sh', ['-euc', fakeCommands + script], { encoding: 'utf8' });
    for (const line of log.trim().split('\n')) this.#apply(line);
  }

  /** Follows the section "Create an IAM user". */
  createUser(name: string): void {
    this.run(readBlocks('Create an IAM user', 'sh').slice(0, 2).join('').replaceAll('robin', name));
  }

  /** A new code from this device's app. */
  nextCode(device: string): string {
    this.#codeCount += 1;
    const code = String(100_000 + this.#codeCount);
    this.#unusedCodes.add(`${device} ${code}`);
    return code;
  }

  /** The session that Identity Center gives a user. Its role has a path, without Region in us-east-1. */
  signIn(user: string, permissionSet: string, region = 'eu-central-1'): Identity {
    const found = this.#permissionSets.get(permissionSet);
    if (!found?.users.includes(user)) throw new Error(`${user} has no access to ${permissionSet}`);
    const path = `aws-reserved/sso.amazonaws.com/${region === 'us-east-1' ? '' : `${region}/`}`;
    const arn = `arn:aws:iam::${account}:role/${path}AWSReservedSSO_${permissionSet}_0123456789abcdef`;
    const policies = found.policies.map((name) => this.#getManagedPolicy(name));
    return { arn, session: user, policies, context: {} };
  }

  /** A permission set refers to it by name, and so follows each deployment. */
  #getManagedPolicy(name: string): Policy {
    const arn = `arn:aws:iam::${account}:policy/${name}`;
    const policy = this.#findResources('ManagedPolicy').get(arn);
    if (!policy) throw new Error(`the stack has no policy ${name}`);
    return toPolicy(name, policy);
  }

  /** True for the calls of IAM users, and for an administrator's AssumeRole into the home stack. */
  handles({ caller, action, input }: Call): boolean {
    const isHomeRole = getText(input, 'RoleArn') in this.#stack.resource;
    return (
      caller.arn.includes(':user/') ||
      (action === 'AssumeRole' && isHomeRole && caller.arn.includes('/administrator/'))
    );
  }

  /** @throws ServiceError, with the messages of STS. */
  async authorize({ caller, target, action, input }: Call): Promise<void> {
    if (action === 'GetCallerIdentity') return;
    const user = this.find(caller.arn);
    // GetSessionToken needs no permission.
    if (action === 'GetSessionToken') return void this.#verifyCode(user, input);
    const refusal = `User: ${caller.arn} is not authorized to perform:`;
    if (action !== 'AssumeRole') {
      // Services of the query protocol go by their API version, and have the shorter code.
      const code = /^\d{4}-/.test(target) ? 'AccessDenied' : 'AccessDeniedException';
      throw new ServiceError(code, `${refusal} ${action}`);
    }
    const name = caller.arn.split(':user/')[1];
    // Long-term keys without a code do not have the context key for MFA at all.
    const hasMfa = this.#verifyCode(user, input) || caller.session?.hasMfa;
    const resource = getText(input, 'RoleArn');
    const who =
      name === undefined
        ? { admin: 'administrator' }
        : { user: name, ...(!user?.isAdministrator && { policies: this.#listPolicies(user) }) };
    const context = {
      'sts:RoleSessionName': getText(input, 'RoleSessionName'),
      ...(hasMfa !== undefined && { 'aws:MultiFactorAuthPresent': String(hasMfa) }),
    };
    const isAllowed =
      resource in this.#stack.resource &&
      (await evaluateAccess(this.#stack, { who, action: 'sts:AssumeRole', resource, context }))
        .allowed;
    if (!isAllowed) throw accessDenied(`${refusal} sts:AssumeRole on resource: ${resource}`);
  }

  #verifyCode(user: User | undefined, input: Call['input']): boolean {
    const device = getText(input, 'SerialNumber');
    const code = getText(input, 'TokenCode');
    if (device === '') return false;
    if (code.length !== 6) {
      throw new ServiceError(
        'ValidationError',
        `1 validation error detected: Value '${code}' at 'tokenCode' failed to satisfy constraint: Member must have length 6`,
      );
    }
    if (device !== user?.device) {
      throw accessDenied('MultiFactorAuthentication failed, unable to validate MFA code.');
    }
    if (this.#unusedCodes.delete(`${device} ${code}`)) return true;
    throw accessDenied('MultiFactorAuthentication failed with invalid MFA one time pass code.');
  }

  #findResources(type: string): ReturnType<typeof findResourcesByType> {
    return findResourcesByType([this.#stack.resolved], `AWS::IAM::${type}`);
  }

  #listPolicies(user: User | undefined): Policy[] {
    const groups = this.#findResources('Group');
    return [...(user?.groups ?? [])].flatMap((holder) =>
      ((groups.get(holder)?.['Policies'] ?? []) as Record<string, unknown>[]).map((policy) =>
        toPolicy(holder, policy),
      ),
    );
  }

  #apply(line: string): void {
    const option = (name: string): string => new RegExp(` --${name} (\\S+)`).exec(line)?.[1] ?? '';
    const must = <T>(found: T | undefined | false): T => {
      if (!found) throw new Error(`AWS would refuse: aws ${line}`);
      return found;
    };
    const user = (): User => must(this.users.get(option('user-name')));
    const permissionSet = () => must(this.#permissionSets.get(option('permission-set-arn')));
    const commands: Readonly<Record<string, () => unknown>> = {
      'create-user': () => this.users.set(option('user-name'), { groups: new Set() }),
      'create-access-key': () => (user().hasKey = true),
      'create-virtual-mfa-device': () =>
        this.#devices.add(`arn:aws:iam::${account}:mfa/${option('virtual-mfa-device-name')}`),
      'enable-mfa-device': () => {
        must(this.#devices.has(option('serial-number')));
        user().device = option('serial-number');
      },
      'add-user-to-group': () => {
        must(this.#findResources('Group').has(option('group-name')));
        user().groups.add(option('group-name'));
      },
      'list-instances': () => undefined,
      'list-users': () => undefined,
      'create-permission-set': () => {
        must(option('name').length <= 32);
        this.#permissionSets.set(option('name'), { policies: [], users: [] });
      },
      'attach-customer-managed-policy-reference-to-permission-set': () => {
        const name = option('customer-managed-policy-reference').replace('Name=', '');
        permissionSet().policies.push(this.#getManagedPolicy(name).holder);
      },
      'create-account-assignment': () => {
        must(option('target-id') === account);
        permissionSet().users.push(option('principal-id'));
      },
    };
    must(commands[line.split(' ')[1] ?? ''])();
  }
}

const toPolicy = (holder: string, properties: Readonly<Record<string, unknown>>): Policy => ({
  holder,
  statements: (properties['PolicyDocument'] as { Statement: Statement[] }).Statement,
});
