import { sentenceOf, totalsOf, type Totals } from '../../core/fleet/survey-totals.ts';
import { durationMs } from '../../core/safety/time.ts';
import { readFleetFacts } from '../queries/snapshot.ts';
import { LastReports } from '../cache/last-reports.ts';
import { survey as contract } from '../contract.ts';
import { handlerOf, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { noteAndPage } from './survey-pages.ts';
import {
  suspectTwo,
  judgementOf,
  lookOn,
  measureOne,
  readAll,
  type SurveyNeeds,
} from './survey-read.ts';
import { alertTestOf, measureFences } from './survey-tests.ts';

/** Time kept free after the last look. */
const spareMs = durationMs(5_000);

/** Kept over the calls of one process. */
const seenHere = new LastReports();

/**
 * Once a minute: reads what stands in the table, sees whose guard has reported since the minute
 * before, and says what a person should know. Two signers freeze the fleet; it changes nothing
 * else.
 */
export const survey: Task<
  typeof contract,
  | SurveyNeeds
  | 'measure'
  | 'tableCheck'
  | 'alertTests'
  | 'fenceTests'
  | 'validatorsMeasured'
  | 'lastReports'
  | 'notify'
  | 'watchShards'
> = async (input, deps, signal, remainingMs) => {
  const { clock, measure, records } = deps;
  const [fleet, tested] = await Promise.all([records.readFleet(signal), alertTestOf(deps, signal)]);
  const facts = await readFleetFacts(deps, fleet, signal);
  const { table, frozen } = facts;
  const readings = await readAll(deps, { fleet, vantage: input.vantage ?? 'home' }, signal);
  const paging = AbortSignal.any([
    signal,
    clock.timeout(durationMs(Math.max(0, remainingMs() - spareMs))),
  ]);
  // The metrics and their alarms do not depend on these notes.
  const noting = noteAndPage(deps, { readings, facts }, paging).then(
    () => '',
    (error: Error) => `Its notes were not stored: ${error.message}. `,
  );
  const [unnoted] = await Promise.all([
    noting,
    lookOn(deps, { readings, remainingMs, spareMs }, signal),
  ]);
  const nowMs = clock.epochMs();
  const judged = readings.map((one) => judgementOf(one, nowMs));
  const seen = judged.filter((one) => one !== null);
  const whole = {
    unseen: fleet.filter((_, index) => judged[index] === null),
    alertTestAgeDays: tested.ageDays,
    table:
      table.next === undefined
        ? table
        : { ...table, sentence: `${table.sentence} Next: ${table.next}.` },
    frozen: frozen?.sentence ?? null,
  };
  for (const [name, value] of Object.entries(totalsOf(seen, whole))) {
    measure.add(name as keyof Totals, value as number);
  }
  measure.add('AlertTestUnansweredHours', tested.unansweredHours);
  await measureFences(deps, readings, signal);
  for (const one of readings.slice(0, deps.validatorsMeasured)) measureOne(measure, one);
  measure.flush();
  await suspectTwo(deps, seen, signal);
  return {
    validators: fleet.length,
    sentence: `${unnoted}${sentenceOf(seen, whole)}`.slice(0, 2_000),
  };
};

export const handler = handlerOf({ name: 'Survey', ...contract }, survey, {
  clock: make.clock,
  records: make.surveyRecords,
  lease: make.lease,
  approvals: make.approvals,
  workflow: make.workflow,
  tableCheck: make.tableCheck,
  alertTests: make.alertTests,
  fenceTests: make.surveyFenceTests,
  validatorsMeasured: make.validatorsMeasured,
  notify: make.notify,
  watchShards: make.watchShards,
  lastReports: () => seenHere,
  measure: make.measure,
});
