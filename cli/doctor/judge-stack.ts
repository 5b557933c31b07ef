import type { ValidatorConfig } from '../../core/config/config.ts';
import { siteHint } from '../../core/config/site.ts';
import { slackUserOf } from '../../core/config/slack-names.ts';
import type { EpochMs } from '../../core/safety/time.ts';
import { fail, not, ok, seenAs, type Finding, type Diagnosis, valueOf } from './finding.ts';
import { tellKmsKey, tellKmsSigners } from './judge-kms.ts';
import type { AlarmSeen, StackFacts, ValidatorFacts } from './stack-reader.ts';

/**
 * Whether the stack and the machines are as a failover needs them. Pure: read.ts reads, this
 * judges.
 */

/** An alarm that has had no data for so long does not watch. */
export const silentAlarmMs = 3_600_000;
/** Signatures are refused from five minutes on; pauses and windows go by this clock too. */
export const skewMs = { warn: 10_000, fail: 240_000 } as const;

const right = 'Use a role that has one of the stack’s policies for people (docs/permissions.md).';
const deploy = 'sam deploy';
const namesOf = (all: readonly { readonly name: string }[]): string =>
  all.map(({ name }) => name).join(', ');

const tellDocuments = ({ documents }: StackFacts): Diagnosis =>
  seenAs(documents, right, (found) => {
    const missing = found.filter((one) => one.missing);
    if (missing.length > 0) return fail(`Missing: ${namesOf(missing)}.`, deploy);
    const other = found.filter(({ same }) => !same);
    if (other.length > 0) {
      return not('warn', `Different from this version of Baton: ${namesOf(other)}.`, deploy);
    }
    return ok(`${namesOf(found)} match this version of Baton.`);
  });

const tellReach = (documents: StackFacts['documents'], validator: string): Diagnosis => {
  const next = `baton upgrade ${validator} --skip-stack   (it deploys templates/reach.yaml there)`;
  return seenAs(documents, next, (found) => {
    const other = found.filter(({ same }) => !same);
    if (other.length === 0) {
      return ok('Baton can reach its account and Region, and the SSM documents are there.');
    }
    return not(
      other.some(({ missing }) => missing) ? 'fail' : 'warn',
      `Missing or outdated in its account and Region: ${namesOf(other)}.`,
      next,
    );
  });
};

/**
 * Schedules may all fire at once, and a watcher overlaps with the next. Failovers need room beside
 * them.
 */
const spareConcurrency = 20;

const tellConcurrency = ({ concurrency, schedules }: StackFacts): Diagnosis => {
  const limit = valueOf(concurrency);
  // The roles of an earlier stack may not ask.
  if (limit === undefined) {
    return not(
      'unchecked',
      'Not checked: Lambda did not report its concurrency limit.',
      'aws lambda get-account-settings',
    );
  }
  const needed = 2 * (valueOf(schedules)?.length ?? 0) + spareConcurrency;
  if (limit >= needed) return ok(`Lambda runs ${limit} functions at once here.`);
  return not(
    'warn',
    `Lambda runs only ${limit} functions at once here, and this stack needs ${needed}. A failover may be throttled.`,
    'aws service-quotas request-service-quota-increase --service-code lambda --quota-code L-B99A9384 --desired-value 1001',
  );
};

const tellKey = ({ keyState }: StackFacts): Diagnosis =>
  seenAs(keyState, right, (state) =>
    state === 'Enabled'
      ? ok('The custody key is enabled. Only a key release can test its grants.')
      : fail(
          `The custody key is ${state}: no key can be released.`,
          'Enable it in KMS, or cancel its deletion.',
        ),
  );

const tellSecrets = ({ secrets }: StackFacts): Diagnosis =>
  seenAs(secrets, right, ({ open }) =>
    open.length === 0
      ? ok('No Slack, relay or power secret is exposed.')
      : not(
          'warn',
          `Other machines of the account may read ${open.join(', ')}.`,
          'baton lock-secrets   (as an administrator)',
        ),
  );

/** The template makes these only where a parameter switches their function on. */
const optionalAlarms = ['SlackFailing'];

const tellArmed = ({ alarms, runbooks, stack }: StackFacts, nowMs: EpochMs): Diagnosis =>
  seenAs(alarms, right, (found) => {
    const missing = runbooks.filter(
      (name) =>
        !optionalAlarms.includes(name) && !found.some((one) => one.name === `${stack}-${name}`),
    );
    const off = found.filter(({ actionsEnabled }) => !actionsEnabled);
    const telling = found.filter(({ actions }) => actions > 0);
    const blind = found.filter(
      ({ state, sinceMs }) => state === 'INSUFFICIENT_DATA' && nowMs - sinceMs > silentAlarmMs,
    );

    if (telling.length === 0) return fail('No alarm sends notifications.', deploy);
    if (off.length > 0) {
      return fail(
        `Switched off: ${namesOf(off)}.`,
        `aws cloudwatch enable-alarm-actions --alarm-names ${off.map(({ name }: AlarmSeen) => name).join(' ')}`,
      );
    }
    if (missing.length > 0) return not('warn', `Missing: ${missing.join(', ')}.`, deploy);

    if (blind.length > 0) {
      return not(
        'warn',
        `Without data for an hour or more: ${namesOf(blind)}.`,
        'Check that the functions they monitor are running.',
      );
    }
    return ok(`${found.length} alarms are enabled; ${telling.length} of them send notifications.`);
  });

/** What rings comes first, whatever else is wrong with the alarms. */
const tellAlarms = (facts: StackFacts, nowMs: EpochMs): Diagnosis => {
  const armed = tellArmed(facts, nowMs);
  const ringing = valueOf(facts.alarms)?.filter(({ state }) => state === 'ALARM') ?? [];
  if (ringing.length === 0) return armed;
  const sentence = `Firing now: ${namesOf(ringing)}.`;
  const runbooks = facts.runbooks.filter((name) =>
    ringing.some((one) => one.name === `${facts.stack}-${name}`),
  );
  const next =
    runbooks.length === 0
      ? 'baton status'
      : `Read ${runbooks.map((name) => `docs/runbooks/${name}.md`).join(', ')}`;
  return armed.state === 'ok'
    ? not('warn', sentence, next)
    : not(armed.state, `${sentence} ${armed.sentence}`, `${next}; then: ${armed.next}`);
};

const tellSubscriptions = ({ subscriptions }: StackFacts): Diagnosis =>
  seenAs(subscriptions, right, (found) => {
    const next =
      'Subscribe to the stack’s TopicArn and confirm the subscription, then: baton alert-test';
    if (found === null) {
      return not(
        'unchecked',
        'Not checked: BATON_TOPIC is not set.',
        'export BATON_TOPIC=… (TopicArn in the outputs of the stack)',
      );
    }
    if (found.confirmed === 0) {
      return fail(`Nobody is subscribed; ${found.pending} have not confirmed.`, next);
    }
    const sentence = `${found.confirmed} are subscribed`;
    return found.pending > 0
      ? not('warn', `${sentence}, ${found.pending} have not confirmed.`, next)
      : ok(`${sentence}.`);
  });

const tellSchedules = ({ schedules }: StackFacts): Diagnosis =>
  seenAs(schedules, right, (found) => {
    const off = found.filter(({ state }) => state !== 'ENABLED');
    if (found.length === 0) return fail('There is no schedule, so Watch never runs.', deploy);
    if (off.length > 0) return fail(`Switched off: ${namesOf(off)}.`, deploy);
    return found.some(({ name }) => name.includes('-CanarySchedule-'))
      ? not(
          'warn',
          'An upgrade is half done: only its canaries run the newest functions and parameters.',
          'baton upgrade',
        )
      : ok(`${found.length} schedules are enabled.`);
  });

const tellClock = ({ clockAheadMs }: StackFacts): Diagnosis =>
  seenAs(clockAheadMs, right, (ahead) => {
    const sentence = `This machine’s clock is ${Math.round(ahead / 1_000)} s ahead of AWS’s.`;
    const next = 'Set the clock by NTP (timedatectl set-ntp true).';
    if (Math.abs(ahead) > skewMs.fail) return fail(sentence, next);
    return Math.abs(ahead) > skewMs.warn
      ? not('warn', sentence, next)
      : ok('This machine’s clock agrees with AWS’s.');
  });

/** @returns the findings about the stack as it is deployed. */
export const judgeDeployed = (facts: StackFacts, nowMs: EpochMs): Finding[] => {
  const told: [string, Diagnosis][] = [
    ['documents', tellDocuments(facts)],
    ['custody-key', tellKey(facts)],
    ['secrets', tellSecrets(facts)],
    ['alarms', tellAlarms(facts, nowMs)],
    ['subscriptions', tellSubscriptions(facts)],
    ['schedules', tellSchedules(facts)],
    ['clock', tellClock(facts)],
    ['concurrency', tellConcurrency(facts)],
  ];
  return told.map(([check, one]) => ({ check, validator: null, node: null, ...one }));
};

const tellChain = ({ watched, head }: ValidatorFacts, { id }: ValidatorConfig): Diagnosis =>
  seenAs(watched, `baton status ${id}`, (state) => {
    if (state === 'unobservable') {
      return fail(
        'The watch cannot see the chain from enough vantages.',
        'See docs/runbooks/ChainUnobservable.md, and check the vantage URLs.',
      );
    }
    return seenAs(head, `baton explain gates ${id}`, (height) =>
      height === null
        ? not(
            'unchecked',
            'Not checked: too few vantages answer from here, which may be intended. The watch can see the chain.',
            'Run doctor from a machine that can reach them.',
          )
        : ok(`The vantages show height ${height} from here too.`),
    );
  });

const tellSlack = (): Diagnosis =>
  not(
    'unchecked',
    'Not checked: only the functions may read the Slack token.',
    'baton switchover VALIDATOR --reason drill   (the request should appear in Slack; docs/slack.md)',
  );

const tellAgent = (
  { agents }: ValidatorFacts,
  { id, name }: ValidatorConfig['nodes'][number],
  { policy }: ValidatorConfig,
): Diagnosis =>
  seenAs(agents, right, (found) => {
    const ping = found[id];
    if (ping === 'Online') return ok('SSM reaches it.');
    const state = policy.evidence.includes('stopped') ? 'fail' : 'warn';
    return not(
      state,
      ping === undefined ? 'It is not registered with SSM.' : `SSM does not reach it: ${ping}.`,
      `On ${name}: sudo systemctl restart amazon-ssm-agent`,
    );
  });

const tellMachine = (
  { machines, stack }: ValidatorFacts,
  { id, power, account, region }: ValidatorConfig['nodes'][number],
): Diagnosis =>
  seenAs(machines, right, (found) => {
    const machine = found[id];
    const where = siteHint({ account, region });
    if (!machine) {
      return fail(
        'EC2 cannot find it.',
        'Correct its id, account or region in validators.yaml, then: baton plan validators.yaml',
      );
    }
    if (machine.tag !== stack) {
      return fail(
        `It lacks the tag baton=${stack}: no fence reaches it.`,
        `aws ec2 create-tags --resources ${id} --tags Key=baton,Value=${stack}${where}`,
      );
    }
    if (machine.hibernates) {
      return fail(
        'Hibernation is enabled: the guard will not start, and a power-off proves nothing.',
        'Replace it with an instance without hibernation: docs/add-a-node.md',
      );
    }
    if (machine.state !== 'running') {
      return not(
        'warn',
        `It is ${machine.state}.`,
        `aws ec2 start-instances --instance-ids ${id}${where}`,
      );
    }
    return ok(
      power
        ? 'Running, and tagged so that EC2 may stop it. Only a real fence tests the stop itself.'
        : 'Running, and tagged.',
    );
  });

/** @returns the findings about the machines of one validator, and about how its chain is seen. */
export const judgeMachines = (facts: ValidatorFacts, config: ValidatorConfig): Finding[] => {
  const inSlack = config.policy.approvers.some((approver) => slackUserOf(approver) !== undefined);
  const told: [string, string | null, Diagnosis][] = [
    ['chain', null, tellChain(facts, config)],
    ...(facts.kmsKey
      ? ([
          ['kms-key', null, tellKmsKey(facts.kmsKey)],
          ['kms-signers', null, tellKmsSigners(facts.kmsKey, config)],
        ] as [string, null, Diagnosis][])
      : []),
    ...(inSlack ? [['slack', null, tellSlack()] as [string, null, Diagnosis]] : []),
    ...config.nodes.map((node): [string, string, Diagnosis] => [
      'agent',
      node.name,
      tellAgent({ ...facts, ...facts.away?.[node.id] }, node, config),
    ]),
    ...config.nodes
      .filter(({ id }) => id.startsWith('i-'))
      .map((node): [string, string, Diagnosis] => [
        'machine',
        node.name,
        tellMachine({ ...facts, ...facts.away?.[node.id] }, node),
      ]),
    ...config.nodes.flatMap(({ id, name }): [string, string, Diagnosis][] => {
      const there = facts.away?.[id];
      return there ? [['reach', name, tellReach(there.documents, config.id)]] : [];
    }),
  ];
  return told.map(([check, node, one]) => ({ check, validator: config.id, node, ...one }));
};
