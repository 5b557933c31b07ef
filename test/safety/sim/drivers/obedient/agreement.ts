import type { doctorJson } from '../../../../../cli/commands/doctor/json.ts';
import type { explainPolicyJson } from '../../../../../cli/commands/explain/json.ts';
import type { fleetJson } from '../../../../../cli/commands/status/json.ts';
import type { JsonOutput } from '../../../../../cli/io/output.ts';
import { problemChecks } from '../../../../../cli/operations/checks/problem-checks.ts';

/** The doctor and `baton explain policy` may find more than the status shows, but never less. */

export type StatusJson = JsonOutput<typeof fleetJson>;
export type DoctorJson = JsonOutput<typeof doctorJson>;
export type ExplainJson = JsonOutput<typeof explainPolicyJson>;

type Status = StatusJson['validators'][number];
type Row = DoctorJson['findings'][number];

const passes = (rows: readonly Row[], check: string, node: string | null = null): boolean =>
  rows.some((row) => row.check === check && row.node === node && row.state === 'ok');

const findBlocker = ({ obstacles = [] }: Status): string | undefined =>
  obstacles.find(({ blocks }) => blocks)?.code;

const listDeniedStates = (status: Status, rows: readonly Row[]): string[] => {
  const { paused, health, nodes } = status;
  const blocker = findBlocker(status);
  const checks: [isShown: boolean, what: string, check: string, node?: string][] = [
    [paused !== null, 'a pause', 'pause'],
    [health === 'unobservable', 'an unobservable chain', 'chain'],
    [blocker !== undefined, `the obstacle ${String(blocker)}`, 'failover'],
    ...nodes.flatMap(({ name, guard, quarantined }): typeof checks => [
      [guard === 'silent' || guard === 'never reported', `no guard on ${name}`, 'guard', name],
      [quarantined, `the quarantine of ${name}`, 'ready', name],
    ]),
  ];
  return checks
    .filter(([isShown, , check, node]) => isShown && passes(rows, check, node))
    .map(([, what, check]) => `the status shows ${what}, but the check ${check} passes`);
};

const listOmissions = ({ obstacles = [], health }: Status, rows: readonly Row[]): string[] => {
  const raised = rows.filter(({ state }) => state === 'warn' || state === 'fail');
  const omitted = obstacles.filter(({ code, node }) => {
    const { check, foundBy } = problemChecks[code];
    return !raised.some(
      (row) =>
        [check, ...foundBy].includes(row.check) &&
        (node === null || row.node === null || row.node === node),
    );
  });
  // In a restored table, the status too names only that as the outage's cause.
  const omitsOutage =
    health === 'failing' && !raised.some(({ check }) => check === 'status' || check === 'table');
  return [...omitted.map(({ code }) => code), ...(omitsOutage ? ['the outage'] : [])].map(
    (what) => `the status shows ${what}, but the doctor does not`,
  );
};

/** The status keeps a request for approval to itself. The doctor and `explain` repair nothing. */
const listOtherAdvice = (status: Status, rows: readonly Row[]): string[] => {
  const commands = status.remarks.flatMap(({ command }) => command ?? []);
  const omitted = commands.filter(
    (command) =>
      !/^baton (doctor|approve|attest|explain) /.test(command) &&
      !rows.some(({ next }) => next?.includes(command)),
  );
  // During a pause or after a restore, the status gives no advice on a silent guard.
  const silent = status.nodes.filter(
    ({ name, guard }) =>
      guard === 'silent' &&
      status.remarks.some(({ text }) => text.includes(`The guard of ${name} `)),
  );
  const added = rows.filter(
    ({ node, next }) =>
      silent.some(({ name }) => name === node) &&
      next !== null &&
      /systemctl .*baton-guard/.test(next) &&
      !commands.includes(next),
  );
  return [
    ...omitted.map((command) => `only the status advises ${command}`),
    ...added.map(({ next }) => `only the doctor advises ${String(next)}`),
  ];
};

const listExplained = (status: Status, { failover, paused }: ExplainJson): string[] => {
  const blocker = findBlocker(status);
  return [
    ...(blocker !== undefined && failover?.answer !== 'no'
      ? [`the status shows the obstacle ${blocker}, but explain does not`]
      : []),
    ...(status.paused && !paused ? ['the status shows a pause, but explain does not'] : []),
  ];
};

export const listContradictions = (
  status: StatusJson,
  { findings }: DoctorJson,
  explained?: ExplainJson,
): string[] => [
  ...(status.frozen !== null && passes(findings, 'breaker')
    ? ['the status shows a freeze, but the check breaker passes']
    : []),
  ...status.validators.flatMap((shown) => {
    const rows = findings.filter(({ validator }) => [null, shown.validator].includes(validator));
    return [
      ...listDeniedStates(shown, rows),
      ...listOmissions(shown, rows),
      ...listOtherAdvice(shown, rows),
      ...(explained?.validator === shown.validator ? listExplained(shown, explained) : []),
    ].map((contradiction) => `${shown.validator}: ${contradiction}`);
  }),
];

/** The commands must have seen the same state, and the doctor every validator of the status. */
export const findContradiction = (
  status: StatusJson,
  doctor: DoctorJson,
  explained?: ExplainJson,
): string | null => listContradictions(status, doctor, explained)[0] ?? null;
