/** Notifications for operators, independent of the channel that delivers them. */

/**
 * CloudWatch alarms arrive on the same topic and have no kind.
 * - `waiting`: a request needs a decision.
 * - `answered`: an approver made a decision.
 * - `trouble`: Watch found a problem.
 * - `ended`: a failover ended and needs an operator's attention.
 * - `test`: an alert test; nothing is wrong.
 */
export const noticeKinds = ['waiting', 'answered', 'trouble', 'ended', 'test'] as const;
export type NoticeKind = (typeof noticeKinds)[number];

export interface Notice {
  readonly kind: NoticeKind;
  /** Overrides the severity of the kind. */
  readonly severity?: 'critical' | 'warning' | 'info';
  readonly subject: string;
  readonly message: string;
  readonly validator?: string;
  readonly execution?: string;
  /**
   * The deduplication key of the request or problem, in 32 hex digits. A pager keeps one incident
   * per key.
   */
  readonly page?: string;
  /** True if that request or problem is resolved. */
  readonly over?: boolean;
  /** The id of the alert test, for kind `test`. It is not the code that operators type. */
  readonly test?: string;
}

/** Subscribers route a notice by these attributes, never by parsing its text. */
export const getNoticeAttributes = (notice: Notice): Record<string, string> => {
  const { kind, severity, validator, execution, test, page, over } = notice;
  return Object.fromEntries(
    Object.entries({ kind, severity, validator, execution, test, page, over })
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => [name, String(value)]),
  );
};
