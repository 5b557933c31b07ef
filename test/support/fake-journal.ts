import type { Journal } from '../../adapters/aws/stores/journal.ts';
import { type Attempt, upsertAttempt } from '../../core/failover/attempts.ts';
import type { SurveyNote } from '../../core/fleet/survey-notes.ts';
import { toReportRef, type ReportRef, type Silence } from '../../core/watch/holder-health.ts';
import type { Outage } from '../../core/watch/outage.ts';

/** An in-memory operator journal for handlers. */
export class FakeJournal {
  attempts: Attempt[] = [];
  outages = new Map<string, Outage>();
  notes: ReadonlyMap<string, SurveyNote> = new Map();
  bell: ReportRef | undefined;
  silence: Silence | undefined;

  make(mustBeUp: (service: string) => void): Journal {
    const served = async <T>(work: () => T): Promise<T> => {
      mustBeUp('journal');
      return structuredClone(work());
    };
    const journal: Pick<Journal, keyof Journal> = {
      readAttempts: () => served(() => this.attempts),
      recordAttempt: (_, item) =>
        served(() => void (this.attempts = upsertAttempt(this.attempts, item))),
      readOutage: (id, vantage) => served(() => this.outages.get(`${id}#${vantage}`)),
      writeOutage: (id, vantage, record) =>
        served(() => void this.outages.set(`${id}#${vantage}`, record)),
      sendWakeUp: (report) => served(() => void (this.bell = toReportRef(report))),
      readWakeUp: () => served(() => this.bell),
      recordSilence: (note) => served(() => void (this.silence = note)),
      readSilence: () => served(() => this.silence),
      readSurvey: () => served(() => new Map(this.notes)),
      writeSurvey: (all) => served(() => void (this.notes = all)),
    };
    return journal as Journal;
  }
}
