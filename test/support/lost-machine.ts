import type { Incident, Member } from '../../core/failover/fencing/incident.ts';
import { validatorId } from '../../core/safety/ids.ts';
import { amber, makeReport, t } from './core.ts';

/** A validator that amber held in term 1, whose guard has not reported since `makeReport()`. */
export const makeMember = (validator = 'hub-1'): Member => ({
  validator: validatorId.parse(validator),
  node: amber,
  term: t(1),
  sequence: makeReport().sequence,
  chain: 'cometbft hub',
  mode: 'approve',
});

/** Amber is lost with hub-1 and hub-2. */
export const makeIncident = (changes: Partial<Incident> = {}): Incident => ({
  version: 1,
  id: 'c'.repeat(32),
  page: 'c'.repeat(32),
  machine: amber,
  name: 'amber',
  openedMs: 0,
  members: [makeMember(), makeMember('hub-2')],
  isPaged: true,
  ...changes,
});
