import * as z from 'zod';

/** Notifications for operators, independent of the channel that delivers them. */

/**
 * CloudWatch alarms arrive on the same topic and have no kind.
 * - `waiting`: a request needs a decision.
 * - `answered`: an approver made a decision.
 * - `trouble`: Watch found a problem.
 * - `ended`: a failover ended and needs an operator's attention, or, with `over`, succeeded.
 * - `test`: an alert test; nothing is wrong.
 */
export const noticeKinds = ['waiting', 'answered', 'trouble', 'ended', 'test'] as const;
export type NoticeKind = (typeof noticeKinds)[number];

/** The validators that a notice is about, by which destinations select it. */
export const noticeScope = z.object({
  /** From `networkLabel`. */
  chain: z.string().min(1).max(200),
  /** Absent if it may concern any validator of that chain. */
  validators: z.array(z.string()).optional(),
});
export type NoticeScope = z.infer<typeof noticeScope>;

export interface Notice {
  readonly kind: NoticeKind;
  /** Overrides the severity of the kind. */
  readonly severity?: 'critical' | 'warning' | 'info';
  readonly subject: string;
  readonly message: string;
  /** The name of a runbook, whose address becomes the last line. */
  readonly runbook?: string;
  readonly validator?: string;
  readonly execution?: string;
  /**
   * The deduplication key of the request or problem, in 32 hex digits. A pager keeps one incident
   * per key.
   */
  readonly page?: string;
  /**
   * Rises from 0 when the problem gets worse, so that a pager notifies again. A resolution carries
   * the highest stage that the problem may have reached.
   */
  readonly stage?: number;
  /** The stages that a pager has open, and must close. If that is not known, it closes all. */
  readonly closes?: readonly number[];
  /** More about a problem that has already paged, and is no worse. Pagers do not get it. */
  readonly update?: boolean;
  /** Absent if it concerns a machine or the whole fleet. */
  readonly scope?: NoticeScope;
  /** True if that request or problem is resolved. */
  readonly over?: boolean;
  /** The code of the obstacle to a failover that it reports. */
  readonly cause?: string;
  /** The id of the alert test, for kind `test`. It is not the code that operators type. */
  readonly test?: string;
}

/** Subscribers route a notice by these attributes, never by parsing its text. */
export const getNoticeAttributes = (notice: Partial<Notice>): Record<string, string> => {
  const { kind, severity, validator, execution, test, page, over, stage, update, cause } = notice;
  const scope = notice.scope && JSON.stringify(notice.scope);
  const closes = notice.closes && JSON.stringify(notice.closes);
  const subject = { validator, execution, test };
  return Object.fromEntries(
    Object.entries({ kind, severity, ...subject, page, over, stage, closes, update, scope, cause })
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => [name, String(value)]),
  );
};
