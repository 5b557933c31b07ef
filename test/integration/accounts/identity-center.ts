import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { isPermissionSet, parseSessionRole } from '../../../core/config/roles.ts';
import type { AwsServer } from '../../../local/aws/server.ts';
import { account, region } from '../../../local/deployment.ts';
import { closeServer, listen } from '../../../local/loopback.ts';
import type { Identity } from '../../infra/iam/ask.ts';
import { readBlocks, type People } from '../../infra/iam/people.ts';
import type { SignIn } from './profiles.ts';

/** The portal of IAM Identity Center, set up as docs/guides/people.md says. Robin is an administrator. */

export const administratorSet = 'AdministratorAccess';
const headings = { two: 'Two people with Identity Center', alone: 'Alone with Identity Center' };
const sessionMs = 3_600_000;

/** Undefined for any other kind of caller. */
export const findPermissionSet = (people: People, arn: string): Identity | undefined =>
  isPermissionSet(arn)
    ? people.signIn(arn.split('/')[2] ?? '', parseSessionRole(arn) ?? '')
    : undefined;

export const startIdentityCenter = async (
  people: People,
  setup: keyof typeof headings,
  issueKey: AwsServer['principal'],
) => {
  const blocks = ['Prepare Identity Center', headings[setup]].flatMap((heading) =>
    readBlocks(heading, 'sh'),
  );
  people.run(blocks.join(''));
  // A user's token is their name.
  const portal = createServer((request, response) => {
    const name = new URL(request.url ?? '', 'http://localhost').searchParams.get('role_name') ?? '';
    const user = String(request.headers['x-amz-sso_bearer_token']);
    try {
      if (name !== administratorSet || !user.startsWith('robin@')) people.signIn(user, name);
    } catch {
      response.writeHead(403, { 'x-amzn-errortype': 'ForbiddenException' });
      response.end(JSON.stringify({ message: 'No access' }));
      return;
    }
    const key = issueKey(
      `arn:aws:sts::${account}:assumed-role/AWSReservedSSO_${name}_0123456789abcdef/${user}`,
    );
    const roleCredentials = { ...key, sessionToken: 'local', expiration: Date.now() + sessionMs };
    response.end(JSON.stringify({ roleCredentials }));
  });
  const url = await listen(portal);

  /** Writes what `aws configure sso` and `aws sso login` leave in a home folder. */
  const signIn = (user: string, home: string): SignIn => {
    const cache = join(home, '.aws', 'sso', 'cache');
    const token = { accessToken: `${user}@example.com`, expiresAt: '2999-01-01T00:00:00Z' };
    mkdirSync(cache, { recursive: true });
    writeFileSync(
      join(cache, `${createHash('sha1').update('baton').digest('hex')}.json`),
      JSON.stringify(token),
    );
    const config = readBlocks('Sign in with Identity Center', 'ini')
      .join('')
      .replace('profile requester', 'default')
      .replace('baton-requester', user === 'robin' ? administratorSet : '$&')
      .replaceAll('eu-central-1', region);
    const env = {
      HOME: home,
      AWS_CONFIG_FILE: join(home, '.aws', 'config'),
      AWS_SHARED_CREDENTIALS_FILE: join(home, '.aws', 'credentials'),
      AWS_ENDPOINT_URL_SSO: url,
    };
    writeFileSync(env.AWS_CONFIG_FILE, config);
    return { env, answer: () => undefined };
  };
  return { signIn, close: () => closeServer(portal) };
};
