/** The groups of CloudWatch alarms on which the stack, the relay and `baton doctor` must agree. */

/** These page through ValidatorNeedsHuman or, with essential monitoring, under their own names. */
export const validatorAlarms: readonly string[] = [
  'FailoverFailed',
  'FailoverTimedOut',
  'FailoverAborted',
  'NeedsPerson',
  'GuardSilent',
  'ApprovalWaiting',
  'ValidatorFailing',
  'ChainUnobservable',
];

/** These notify through FleetNeedsCare. Essential monitoring has MaintenanceDue in their place. */
export const maintenanceAlarms: readonly string[] = [
  'GuardUnarmed',
  'StandbyNotReady',
  'FenceTestFailed',
];

/** A chore may stay undone for months, and a firing alarm hides its next cause, so these share none. */
export const choreAlarms: readonly string[] = ['DrillOverdue', 'AlertDeliveryUntested'];

/** Every alarm that the template can create, without the stack's prefix. Each has a runbook. */
export const listAlarmNames = (): string[] =>
  [
    ...validatorAlarms,
    ...maintenanceAlarms,
    ...choreAlarms,
    'DeadLetters',
    'DutyHealthCritical',
    'DutyHealthSilent',
    'FleetNeedsCare',
    'FleetPaused',
    'FunctionFailing',
    'FunctionThrottled',
    'MaintenanceDue',
    'SlackFailing',
    'SurveySilent',
    'TableThrottled',
    'TableUnsafe',
    'TwoSignersSuspected',
    'ValidatorNeedsHuman',
    'WatcherSilent',
  ].sort();

/** The alarms that a stack lacks, by the value of its parameter Monitoring. */
export const omittedAlarms: Readonly<Record<'essential' | 'full', readonly string[]>> = {
  essential: [
    'ValidatorNeedsHuman',
    'FleetNeedsCare',
    'FleetPaused',
    'DutyHealthCritical',
    ...maintenanceAlarms,
  ],
  full: ['MaintenanceDue'],
};

/** The one runbook that is not named after an alarm. */
export const obstacleRunbook = 'CannotFailOver';

/** A fence is overdue this many hours after its last success. */
export const fenceTestOverdueHours = 26;
