import { daysSince } from '../../../core/fleet/survey.ts';
import { pluralize } from '../../../core/format.ts';
import type { Observed } from '../../../core/observed.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import type { EpochMs } from '../../../core/safety/time.ts';
import { checkObserved, diagnose, fail, ok, type Diagnosis, type Finding } from './finding.ts';

/** The state that all validators share. */
export interface FleetReading {
  readonly table: {
    readonly state: 'safe' | 'unsafe' | 'unknown';
    readonly sentence: string;
    readonly next?: string;
  };
  /** Why the breaker is open, or null. */
  readonly frozen: Observed<{ readonly sentence: string } | null>;
  /** The caller's ARN. */
  readonly caller: Observed<string>;
  readonly fleet: Observed<readonly ValidatorId[]>;
  /** When an alert test was last acknowledged, or null if none ever was. */
  readonly acknowledgedMs: Observed<number | null>;
}

/** Days until a drill or an alert test is overdue. The stack's alarms have the same defaults. */
export const overdueDays = { drill: 90, alertTest: 30 } as const;

const tableStates = { safe: 'ok', unsafe: 'fail', unknown: 'unknown' } as const;

export const checkFleet = (reading: FleetReading, nowMs: EpochMs): Finding[] => {
  const { table, fleet } = reading;
  const safe = table.state === 'safe';
  const tableNext =
    'Use a single-Region or strongly consistent table, and a role that may call dynamodb:DescribeTable on it.';
  const diagnoses: [string, Diagnosis][] = [
    [
      'table',
      {
        state: tableStates[table.state],
        sentence: table.sentence,
        next: safe ? null : (table.next ?? tableNext),
      },
    ],
    [
      'caller',
      checkObserved(reading.caller, 'Test your credentials: aws sts get-caller-identity', (arn) =>
        ok(`You are ${arn}.`),
      ),
    ],
    [
      'fleet',
      checkObserved(fleet, 'baton status', ({ length }) =>
        length === 0
          ? fail('No validator is configured.', 'baton apply validators.yaml')
          : ok(`Validators configured: ${length}.`),
      ),
    ],
    [
      'breaker',
      checkObserved(reading.frozen, 'baton breaker', (frozen) =>
        frozen === null
          ? ok('The breaker is closed, so failovers can start.')
          : fail(frozen.sentence, 'baton breaker'),
      ),
    ],
    [
      'alert-test',
      checkObserved(reading.acknowledgedMs, 'baton alert-test', (atMs) => {
        if (atMs === null) {
          return diagnose('warn', 'No alert test has been acknowledged yet.', 'baton alert-test');
        }
        const days = daysSince(atMs, nowMs);
        const sentence = `An alert test was acknowledged ${pluralize(days, 'day')} ago.`;
        return days >= overdueDays.alertTest
          ? diagnose('warn', sentence, 'baton alert-test')
          : ok(sentence);
      }),
    ],
  ];
  return diagnoses.map(([check, diagnosis]) => ({
    check,
    validator: null,
    node: null,
    ...diagnosis,
  }));
};
