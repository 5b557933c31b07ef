/** How long AWS takes for steps that are instant on this machine. */
export interface CloudPace {
  /** From when an instance is down until EC2 shows it as stopped. */
  readonly settleMs: number;
  /** From the end of one task of an execution until the code of the next runs. */
  readonly betweenTasksMs: number;
  /** From SendCommand until the command begins on its node. */
  readonly commandBeginsMs?: number;
}

export const ownPace: CloudPace = { settleMs: 500, betweenTasksMs: 0 };
