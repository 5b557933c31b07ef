import { CloudWatch, createCloudWatchClient } from '../../adapters/aws/cloudwatch.ts';
import { Logs } from '../../adapters/aws/logs.ts';
import type { Notify } from '../../adapters/aws/messaging/notify.ts';
import { parseHome } from '../../adapters/aws/reach.ts';
import type { Deps } from '../middleware/deps.ts';
import { readEnv } from '../middleware/environment.ts';
import { logger } from '../middleware/log.ts';
import * as make from '../middleware/make.ts';

/** The dependencies that only the self-test has, kept out of the other functions' bundles. */

export interface Monitoring {
  readonly stack: string;
  readonly topic: string;
  /** Writes a line to the function's log. */
  readonly print: (message: string) => void;
  readonly logs: Pick<Logs, keyof Logs>;
  readonly cloudWatch: Pick<CloudWatch, keyof CloudWatch>;
  readonly notify: Pick<Notify, 'publish'>;
}

export type MonitoringDeps = Pick<Deps, 'clock' | 'randomHex' | 'metrics'> & {
  readonly monitoring: Monitoring;
};

export const makeMonitoring = (): Monitoring => {
  const { stack, region, partition } = parseHome(
    readEnv('BATON_STATE_MACHINE'),
    readEnv('BATON_KMS_KEY'),
  );
  const client = createCloudWatchClient();
  const suffix = partition === 'aws-cn' ? 'amazonaws.com.cn' : 'amazonaws.com';
  const endpoint =
    process.env['AWS_ENDPOINT_URL_CLOUDWATCH_LOGS'] ??
    process.env['AWS_ENDPOINT_URL'] ??
    `https://logs.${region}.${suffix}`;
  const credentials = () => client.config.credentials();
  return {
    stack,
    topic: readEnv('BATON_TOPIC'),
    print: (message) => logger.info(message),
    logs: new Logs({ endpoint, region, credentials, clock: make.clock() }),
    cloudWatch: new CloudWatch(client),
    notify: make.unpacedNotify(),
  };
};
