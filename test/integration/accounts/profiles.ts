import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { workingRoles } from '../../../core/config/roles.ts';
import { ServiceError, type AwsServer, type Service } from '../../../local/aws/server.ts';
import {
  readApprovers,
  readBlocks,
  readRoleProfile,
  userArn,
  type People,
} from '../../infra/iam/people.ts';
import { xml } from './xml.ts';

/** Follows docs/guides/people.md for IAM users: runs its commands, and writes the profiles. */

const setups = {
  two: { heading: 'Two people with IAM users', users: ['robin', 'alex'], roles: workingRoles },
  alone: { heading: 'Alone with an IAM user', users: ['robin'], roles: ['operator'] },
} as const;

export interface Profiles {
  /** What the page puts into `policy.approvers`. */
  readonly approvers: readonly string[];
  /** The variables of this user's terminal. */
  env(user: string): Record<string, string>;
  /** Types a new code at a prompt for one. Returns undefined for any other line. */
  readonly answer: (lastLine: string) => string | undefined;
}

interface Files {
  readonly dir: string;
  readonly issueKey: AwsServer['principal'];
}

const getVariables = (dir: string, user: string) => ({
  AWS_CONFIG_FILE: join(dir, `config-${user}`),
  AWS_SHARED_CREDENTIALS_FILE: join(dir, `credentials-${user}`),
});

/** Creates the user, and returns their access key as a section of a credentials file. */
const createUser = (people: People, user: string, profile: string, { issueKey }: Files): string => {
  people.createUser(user);
  if (!people.users.get(user)?.hasKey) throw new Error(`the page creates no key for ${user}`);
  const { accessKeyId, secretAccessKey } = issueKey(userArn(user));
  return `[${profile}]\naws_access_key_id=${accessKeyId}\naws_secret_access_key=${secretAccessKey}\n`;
};

const answerCodes =
  (people: People): Profiles['answer'] =>
  (lastLine) => {
    const device = /code of (arn:\S+):\s*$/i.exec(lastLine)?.[1];
    return device === undefined ? undefined : people.nextCode(device);
  };

/**
 * Gives each user a profile for each role, like the page's example.
 * @param administrator the content of a credentials file that every terminal also has.
 */
export const setUpProfiles = (
  people: People,
  setup: keyof typeof setups,
  options: Files & { readonly administrator?: string },
): Profiles => {
  const { heading, users, roles } = setups[setup];
  const env = (user: string) => getVariables(options.dir, user);
  for (const user of users) {
    const files = env(user);
    const key = createUser(people, user, user, options);
    writeFileSync(files.AWS_SHARED_CREDENTIALS_FILE, (options.administrator ?? '') + key);
    const config = roles
      .map((role) => readRoleProfile('Scripts and profiles', role))
      .join('\n')
      .replaceAll('source_profile = default', 'source_profile = robin')
      // The local cloud is in one Region only.
      .replaceAll('eu-central-1', 'us-east-1');
    writeFileSync(files.AWS_CONFIG_FILE, config.replaceAll('robin', user));
  }
  people.run(readBlocks(heading, 'sh').join(''));
  return { approvers: readApprovers(heading), env, answer: answerCodes(people) };
};

export interface SignIn {
  /** The variables of this user's terminal. */
  readonly env: Record<string, string>;
  readonly answer: Profiles['answer'];
}

/** @param others further sections of the user's credentials file. */
export const signInAs = (
  people: People,
  user: string,
  options: Files & { readonly isAdministrator: boolean; readonly others?: string },
): SignIn => {
  const { isAdministrator, others = '' } = options;
  const env = getVariables(options.dir, user);
  const key = createUser(people, user, 'default', options);
  writeFileSync(env.AWS_SHARED_CREDENTIALS_FILE, key + others);
  writeFileSync(env.AWS_CONFIG_FILE, '');
  Object.assign(people.users.get(user) ?? {}, { isAdministrator });
  if (!isAdministrator) {
    const joinGroups = readBlocks(setups.two.heading, 'sh').join('');
    people.run(joinGroups.replace('robin alex', user));
  }
  return { env, answer: answerCodes(people) };
};

/** IAM's ListMFADevices, for the caller's own user. */
export const createMfaService = (people: People, own: readonly Service[] = []): Service => ({
  target: '2010-05-08',
  handle: async (action, input, caller) => {
    if (action !== 'ListMFADevices') {
      const iam = own.find(({ target }) => target === '2010-05-08');
      if (iam) return iam.handle(action, input, caller);
      throw new ServiceError('InvalidAction', `iam:${action} is not served here`);
    }
    const device = people.find(caller.arn)?.device;
    return xml({ MFADevices: device === undefined ? [] : [{ SerialNumber: device }] });
  },
});
