import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { durationMs, type Clock, type DurationMs } from '../../core/safety/time.ts';
import type { OnCall } from '../../local/aws/server.ts';
import type { CloudPace } from '../../local/pace.ts';

/**
 * The assumed latencies of AWS, from profile.json, which names its sources. The profile `zero` adds
 * none.
 */

const assumed = z.strictObject({ ms: z.number().min(0).max(10_000), source: z.string().min(7) });
const services = ['DynamoDB', 'SFN', 'SSM', 'KMS', 'EC2', 'SNS'] as const;
const aws = z.strictObject({
  betweenTasks: assumed,
  commandBegins: assumed,
  ...(Object.fromEntries(services.map((name) => [name, assumed])) as Record<
    Service,
    typeof assumed
  >),
});
const ec2Stop = assumed.extend({ ms: z.number().min(0) });
const file = z.strictObject({ date: z.iso.date(), about: z.string(), aws, ec2Stop });
type Service = (typeof services)[number];

export const profileNames = ['aws', 'zero'] as const;
export type ProfileName = (typeof profileNames)[number];

/** Keyed by the target or API version that each protocol sends. */
const serviceByTarget: Readonly<Record<string, Service>> = {
  DynamoDB_20120810: 'DynamoDB',
  AWSStepFunctions: 'SFN',
  AmazonSSM: 'SSM',
  TrentService: 'KMS',
  '2016-11-15': 'EC2',
  '2010-03-31': 'SNS',
};

const latencies = file.parse(
  JSON.parse(readFileSync(join(import.meta.dirname, 'profile.json'), 'utf8')),
);

export const awsLatencies = latencies.aws;

export const getCloudPace = (name: ProfileName): CloudPace => ({
  settleMs: 0,
  betweenTasksMs: name === 'zero' ? 0 : latencies.aws.betweenTasks.ms,
  commandBeginsMs: name === 'zero' ? 0 : latencies.aws.commandBegins.ms,
});

/**
 * The duration of a call to the power switch. Pacemaker's fence agent is charged as much as a call
 * to EC2's API.
 */
export const powerCallMs = (name: ProfileName): DurationMs =>
  durationMs(name === 'zero' ? 0 : latencies.aws.EC2.ms);

/** From the stop request until EC2 reports `stopped`. */
export const ec2StopMs = latencies.ec2Stop.ms;

/** One request to DynamoDB. */
export const dynamoMs = durationMs(latencies.aws.DynamoDB.ms);

/** Delays each call before it is served. */
export const createDelay =
  (name: ProfileName, clock: Clock): OnCall =>
  async ({ target }) => {
    const service = serviceByTarget[target];
    if (name === 'aws' && service !== undefined) {
      await clock.sleep(durationMs(latencies.aws[service].ms));
    }
  };

export const describeProfile = (name: ProfileName): string =>
  name === 'zero'
    ? 'AWS: no latency added'
    : `AWS, added in ms: ${Object.entries(latencies.aws)
        .map(([service, { ms }]) => `${service} ${ms}`)
        .join(', ')} (bench/failover/profile.json)`;
