import type { Notice } from '../approvals/notice.ts';
import type { Incident, Member } from '../failover/fencing/incident.ts';
import { outageStages } from '../watch/outage.ts';
import { formatDuration, formatList } from '../format.ts';
import { describeNeighbours } from '../view/request.ts';

/** What operators read about a lost machine. */

const formatMembers = (members: readonly Member[]): string =>
  formatList(members.map(({ validator }) => validator));

export const formatIncidentTitle = ({ name, members }: Incident): string =>
  `machine ${name} is lost with ${members.length} validators`;

export const describeLoss = ({ name, members }: Incident): string =>
  `The machine ${name} does not respond. It held ${formatMembers(members)}.`;

const describeByMode: Readonly<Record<Member['mode'], (names: string) => string>> = {
  auto: (names) => `Baton moves each of these once its chain shows that it is down: ${names}.`,
  approve: (names) => `These move only after an approval: ${names}.`,
  watch: (names) => `Baton only watches these. Move each with baton failover VALIDATOR: ${names}.`,
};

export const buildIncidentPage = (incident: Incident): Notice => ({
  kind: 'trouble',
  page: incident.page,
  subject: `Baton: ${formatIncidentTitle(incident)}`,
  message: [
    describeLoss(incident),
    ...[...Map.groupBy(incident.members, ({ mode }) => mode)].map(([mode, members]) =>
      describeByMode[mode](formatMembers(members)),
    ),
    'Baton resolves this page when all of them sign again.',
    'Next: baton status',
  ].join('\n'),
  runbook: 'ValidatorFailing',
});

export const buildIncidentResolution = ({
  page,
  name,
  members,
  openedMs,
  closedMs = openedMs,
}: Incident): Notice => ({
  kind: 'trouble',
  page,
  stage: outageStages.failing,
  over: true,
  subject: `Baton: resolved, machine ${name}`,
  message: `Resolved after ${formatDuration(closedMs - openedMs)}: none of the validators that ${name} held is down any longer: ${formatMembers(members)}.`,
});

/** @param unlisted the validators that sign on the machine, and that the list does not move. */
export const describePowerOff = (machine: string, unlisted: readonly string[]): string => {
  const cut = `Baton powers off ${machine}, even if a validator still signs there.`;
  return unlisted.length === 0 ? cut : `${cut} ${describeNeighbours(unlisted)}`;
};
