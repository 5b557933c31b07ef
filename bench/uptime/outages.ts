import type { OutageKind, ServiceName } from '../../test/safety/sim/faults/service-outages.ts';
import type { UptimeEvent } from './stage.ts';

/** Outages of AWS and of the vantages, while no move is under way. */

export const minuteMs = 60_000;

export const services: readonly ServiceName[] = [
  'dynamo',
  'kms',
  'sts',
  'ssm',
  'lambda',
  'sfn',
  'vantage east',
  'vantage west',
];

export const toOutageId = (service: ServiceName, kind: OutageKind): string =>
  `${service.replace('vantage ', '')}-${kind}`;

const steadyOutages = [...services, 'ec2' as const].flatMap((service) =>
  (['down', 'errors', 'brownout'] as const).map((kind): UptimeEvent => ({
    id: `outage/${toOutageId(service, kind)}`,
    title: 'One service or vantage hangs, fails or browns out for 5 min',
    faults: 1,
    quick: service === 'dynamo',
    begin: (stage) => stage.takeAway(service, 5 * minuteMs, kind),
  })),
);

/**
 * us-east-1 on 19 and 20 October 2025. DynamoDB's name did not resolve for 172 minutes, and Lambda,
 * STS and EC2 had trouble for up to 14.5 hours. Here they fail along with DynamoDB, and then brown
 * out for the rest of that time.
 */
const october2025: UptimeEvent = {
  id: 'outage/october-2025',
  title: 'The AWS outage of October 2025, all 14.5 hours',
  faults: 1,
  countsDuties: true,
  begin: (stage) => {
    const dynamoMs = 172 * minuteMs;
    stage.takeAway('dynamo', dynamoMs, 'errors');
    for (const service of ['lambda', 'sts', 'ec2'] as const) {
      stage.takeAway(service, 870 * minuteMs, 'brownout');
      stage.takeAway(service, dynamoMs, 'errors');
    }
  },
};

export const outageEvents: readonly UptimeEvent[] = [
  october2025,
  ...steadyOutages,
  ...[8, 60].map((seconds): UptimeEvent => ({
    id: `outage/dynamo-${seconds}s`,
    title: 'DynamoDB is down for 8 or 60 s',
    faults: 1,
    begin: (stage) => stage.takeAway('dynamo', seconds * 1_000),
  })),
  {
    id: 'outage/sts-70min',
    title: 'STS is down for 70 min, longer than a session lasts',
    faults: 1,
    begin: (stage) => stage.takeAway('sts', 70 * minuteMs),
  },
  {
    id: 'outage/then-guard-crash',
    title: "DynamoDB is down for 5 min, and the holder's guard restarts",
    faults: 2,
    reason: 'A guard keeps the key only in memory, and needs DynamoDB and KMS to get it again.',
    begin: (stage) => {
      stage.takeAway('dynamo', 5 * minuteMs);
      stage.after(minuteMs, () => stage.inject(stage.machine('holder'), 'killGuard'));
    },
  },
  {
    id: 'outage/then-standby-freeze',
    title: 'DynamoDB is down for 5 min, and the standby freezes for 12 s',
    faults: 2,
    begin: (stage) => {
      stage.takeAway('dynamo', 5 * minuteMs);
      stage.after(minuteMs, () => stage.inject(stage.machine('standby'), 'freeze', 12_000));
    },
  },
];
