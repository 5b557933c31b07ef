import { CloudFormationClient } from '@aws-sdk/client-cloudformation';
import { IAMClient } from '@aws-sdk/client-iam';
import { S3Client } from '@aws-sdk/client-s3';
import { type ClientOptions, ec2, requestLimits, ssm, sts } from '../../../adapters/aws/clients.ts';
import { getCallerArn } from '../../../adapters/aws/identity.ts';
import { InstallBucket } from '../../../adapters/aws/deployment/install-bucket.ts';
import { MachineSetup } from '../../../adapters/aws/deployment/machine-setup.ts';
import { type Home, parseHome } from '../../../adapters/aws/reach.ts';
import { Command } from '../../../adapters/aws/fencing/ssm-command.ts';
import { type DeployedStack, Stacks } from '../../../adapters/aws/deployment/stacks.ts';
import { type NamedSite, type Site, resolveSite, siteName } from '../../../core/config/site.ts';
import { BatonError } from '../../../core/errors.ts';
import type { Context } from '../context.ts';
import { openProfile } from '../stack/credentials.ts';
import { Ejected } from './ejected.ts';
import { toStepError } from './step.ts';

export interface AdminOptions {
  readonly from?: string;
  /** Comma-separated AWS profiles for the nodes' other accounts. */
  readonly profiles?: string;
  /** Comma-separated ARNs of permissions boundaries in those accounts. */
  readonly boundaries?: string;
  readonly yes?: boolean;
}

export interface AdminSite extends Site {
  readonly stacks: Stacks;
  readonly machines: MachineSetup;
  readonly install: Pick<Command, 'sendOnce' | 'result'>;
  readonly fence: Pick<Command, 'sendOnce' | 'result'>;
  readonly boundary: string | undefined;
}

/**
 * The context of administrator commands. Installing runs as root on a node, so none of the stack's
 * roles may do it.
 */
export interface Admin extends Context {
  readonly home: Home;
  readonly stack: DeployedStack;
  readonly ejected: Ejected;
  readonly bucket: InstallBucket;
  /** @throws BatonError InputInvalid if no profile belongs to that account. */
  readonly at: (site?: NamedSite) => AdminSite;
}

const requestMs = 30_000;
const uploadMs = 600_000;

export const splitCommas = (text = ''): string[] =>
  text
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '');
export const parseAccount = (arn: string): string => arn.split(':')[4] ?? '';

const loadCallers = async (
  context: Context,
  profiles: readonly string[],
): Promise<Map<string, ClientOptions>> => {
  const callers = new Map<string, ClientOptions>();
  for (const profile of profiles) {
    try {
      const caller = { credentials: await openProfile(profile) };
      callers.set(parseAccount(await getCallerArn(sts(caller))), caller);
    } catch (cause) {
      if (!(cause instanceof BatonError)) throw cause;
      throw new BatonError(
        'InputInvalid',
        `profile ${profile} has no valid credentials: ${cause.message}`,
        {
          cause: cause.cause,
          field: '--profiles',
          fix: cause.fix,
        },
      );
    }
  }
  return callers.set(parseAccount(await context.whoAmI()), {});
};

/** Reads the home stack. Call it again after a deployment. */
export const withStack = async (admin: Omit<Admin, 'stack' | 'bucket'>): Promise<Admin> => {
  const { stack: name, region } = admin.home;
  const stack = await admin
    .at()
    .stacks.read(name)
    .catch((error: unknown) => {
      throw toStepError(`Reading stack ${name}`, error);
    });
  if (!stack) {
    throw new BatonError('InputInvalid', `there is no stack ${name} in ${region}`, {
      field: '--stack',
      fix: 'Name your stack with --stack and --region.',
    });
  }
  const bucket = new InstallBucket(
    new S3Client({ ...requestLimits(uploadMs), region }),
    stack.outputs['InstallBucketName'] ?? '',
  );
  // BATON_KMS_KEY may be an alias, and the functions take the external id from the key's ARN.
  const { StateMachineArn = '', CustodyKeyArn = '' } = stack.outputs;
  return { ...admin, home: parseHome(StateMachineArn, CustodyKeyArn), stack, bucket };
};

/** @throws BatonError InputInvalid for a stack of an earlier release. */
export const requireInstalls = ({ stack, home }: Admin): void => {
  if (stack.outputs['InstallBucketName'] !== undefined) return;
  throw new BatonError('InputInvalid', `stack ${home.stack} is too old to install guards`, {
    fix: 'baton upgrade',
  });
};

const isAdmin = (context: Context): context is Admin => 'at' in context;

/** Returns the same context if it is an administrator's already. */
export const connectAdmin = async (context: Context, options: AdminOptions): Promise<Admin> => {
  if (isAdmin(context)) return context;
  const { BATON_LOCAL, BATON_STATE_MACHINE = '', BATON_KMS_KEY = '' } = process.env;
  if (BATON_LOCAL !== undefined) {
    throw new BatonError(
      'InputInvalid',
      'this terminal points at a local cloud, whose nodes are not real machines',
      { fix: 'Open a new terminal for your AWS stack.' },
    );
  }
  const ejected = new Ejected(options.from);
  const home = parseHome(BATON_STATE_MACHINE, BATON_KMS_KEY);
  const callers = await loadCallers(context, splitCommas(options.profiles));
  const open = (site: Site): AdminSite => {
    const caller = callers.get(site.account);
    if (!caller) {
      throw new BatonError('InputInvalid', `you have no credentials for account ${site.account}`, {
        field: '--profiles',
        fix: 'Add --profiles NAME, with an administrator’s AWS profile of that account.',
      });
    }
    const place = { ...caller, region: site.region };
    return {
      ...site,
      stacks: new Stacks(
        new CloudFormationClient({ ...requestLimits(requestMs), ...place }),
        context.clock,
      ),
      machines: new MachineSetup(
        {
          ec2: ec2(place),
          ssm: ssm(place),
          iam: new IAMClient({ ...requestLimits(requestMs), ...place }),
        },
        context.clock,
      ),
      install: new Command({
        client: ssm(place),
        document: `${home.stack}-install`,
        deliverySeconds: 60,
        maxReasonLength: 900,
      }),
      fence: new Command({
        client: ssm(place),
        document: `${home.stack}-fence`,
        deliverySeconds: 30,
      }),
      boundary: splitCommas(options.boundaries).find((arn) => parseAccount(arn) === site.account),
    };
  };
  const sites = new Map<string, AdminSite>();
  const at = (named?: NamedSite): AdminSite => {
    const site = resolveSite(home, named);
    const opened = sites.get(siteName(site)) ?? open(site);
    sites.set(siteName(site), opened);
    return opened;
  };
  return withStack({ ...context, home, ejected, at });
};
