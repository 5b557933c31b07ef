import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { AwsServer } from '../../../local/aws/server.ts';
import { readApprovers, readBlocks, userArn, type People } from '../../infra/iam/people.ts';

/** Follows docs/guides/people.md for IAM users: runs its commands, and writes its profiles as they are. */

const setups = {
  two: { heading: 'Two people with IAM users', users: ['robin', 'alex'] },
  alone: { heading: 'Alone with an IAM user', users: ['robin'] },
} as const;

export interface Profiles {
  /** What the page puts into `policy.approvers`. */
  readonly approvers: readonly string[];
  /** The variables of this user's terminal. */
  env(user: string): Record<string, string>;
  /** Types a new code at a prompt for one. Returns undefined for any other line. */
  readonly answer: (lastLine: string) => string | undefined;
}

/** @param administrator the content of a credentials file that every terminal also has. */
export const setUpProfiles = (
  people: People,
  setup: keyof typeof setups,
  options: {
    readonly dir: string;
    readonly issueKey: AwsServer['principal'];
    readonly administrator?: string;
  },
): Profiles => {
  const { heading, users } = setups[setup];
  const env = (user: string) => ({
    AWS_CONFIG_FILE: join(options.dir, `config-${user}`),
    AWS_SHARED_CREDENTIALS_FILE: join(options.dir, `credentials-${user}`),
  });
  for (const user of users) {
    people.createUser(user);
    if (!people.users.get(user)?.hasKey) throw new Error(`the page creates no key for ${user}`);
    const { accessKeyId, secretAccessKey } = options.issueKey(userArn(user));
    const files = env(user);
    writeFileSync(files.AWS_SHARED_CREDENTIALS_FILE, options.administrator ?? '');
    appendFileSync(
      files.AWS_SHARED_CREDENTIALS_FILE,
      `[${user}]\naws_access_key_id=${accessKeyId}\naws_secret_access_key=${secretAccessKey}\n`,
    );
    // The local cloud is in one Region only.
    const config = readBlocks(heading, 'ini').join('\n').replaceAll('eu-central-1', 'us-east-1');
    writeFileSync(files.AWS_CONFIG_FILE, config.replaceAll('robin', user));
  }
  people.run(readBlocks(heading, 'sh').join(''));
  return {
    approvers: readApprovers(heading),
    env,
    answer: (lastLine) => {
      const device = /code of (arn:\S+):\s*$/i.exec(lastLine)?.[1];
      return device === undefined ? undefined : people.nextCode(device);
    },
  };
};
