import type { ValidatorConfig } from '../../../core/config/config.ts';
import { maxSurveyShards } from '../../../core/fleet/survey-shards.ts';
import {
  clientCheckIntervalMs,
  inspectionIntervalMs,
} from '../../../core/problems/obstacles/obstacle.ts';
import { rehearsalIntervalMs } from '../../../core/problems/obstacles/rehearsal.ts';
import type { Resolved } from '../../../local/template/index.ts';
import { countConfigUnits } from './minute.ts';
import { countScheduledCalls, minutesPerMonth, toMonthlyMillions } from './overhead.ts';
import type { Line } from './prices.ts';
import { getMemoryGb } from './resources.ts';

/** The survey's inspections and the rehearsals, which an ordinary minute does not show. */

const perMinute = {
  inspections: 60_000 / inspectionIntervalMs,
  clientChecks: 60_000 / clientCheckIntervalMs,
  rehearsals: 60_000 / rehearsalIntervalMs,
  rehearsalRuns: 1 / 60,
};

/** An estimate for each: mostly the wait for IAM or KMS. */
const runSeconds = 0.5;

/** The rehearsal and the fence test; and each node's report, table and two orders. */
const inspectionReads = { validator: 1.5, node: 3 };

export const itemizeStackReadiness = (resolved: Resolved): Line => {
  const gbPerMinute =
    perMinute.inspections * getMemoryGb(resolved, 'SurveyFunction') +
    perMinute.rehearsalRuns * getMemoryGb(resolved, 'ReleaseKeyFunction');
  return {
    what: 'checks of the custody key and the approvers',
    usage: {
      ...countScheduledCalls(resolved, perMinute.rehearsalRuns),
      kmsRequestMillion: toMonthlyMillions(perMinute.inspections),
      // The search for the notes of retired validators.
      dynamodbReadMillion: toMonthlyMillions(perMinute.inspections * maxSurveyShards),
      lambdaGbSecond: gbPerMinute * minutesPerMonth * runSeconds,
    },
  };
};

export const itemizeReadiness = (config: ValidatorConfig): Line => {
  const nodes = config.nodes.length;
  const reads =
    perMinute.inspections * (inspectionReads.validator + nodes * inspectionReads.node) +
    perMinute.clientChecks * nodes +
    perMinute.rehearsalRuns * (countConfigUnits(config) + 1);
  return {
    what: 'checks that it can fail over',
    usage: {
      dynamodbReadMillion: toMonthlyMillions(reads),
      kmsRequestMillion: toMonthlyMillions(perMinute.rehearsals * nodes * 2),
    },
  };
};
