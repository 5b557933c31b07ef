import { BatonError } from '../../../core/errors.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import type { LayoutContext } from './layout.ts';
import type { RunProgram } from '../../shared/node/node.ts';

/**
 * A chain's part of the hand-over: it carries the sign state from the client to the guard, and back.
 * Root runs it. A step may be killed at any point, and is then repeated.
 */

export interface TransferContext extends LayoutContext {
  /** A folder that only root can read. It exists from `carry` until the hand-back has finished. */
  readonly keptFolder: string;
  /** The file that the operator passed with `--state`. */
  readonly stateFile: string | undefined;
  readonly run: RunProgram;
  readonly print: (line: string) => void;
}

export interface WayBack {
  /** What `plan` returned. Undefined on a standby, and after a hand-over by an earlier release. */
  readonly planned: unknown;
  /** False if no lease ever existed, so that nothing has signed since the hand-over. */
  readonly wasEnrolled: boolean;
  /** The highest duty that the lease or this node's guard records. */
  readonly signed: Watermark | null;
  /** The client's own final record, if the holder's guard passed one on when the lease ended. */
  readonly handover?: string | undefined;
}

export interface StateTransfer {
  /**
   * Checks, while the validator signs, that `carry` can work. It changes nothing.
   * @returns JSON for the hand-over's record: whatever only the running client shows.
   * @throws what `refuse` returns.
   */
  plan(context: TransferContext): Promise<unknown>;
  /**
   * Makes the guard sign only above the client's last duty. Client and guard are stopped, and the
   * key is still in its place.
   */
  carry(context: TransferContext, planned: unknown): Promise<void>;
  /**
   * Checks the operator's input before the hand-back changes anything.
   * @throws what `refuse` returns.
   */
  checkWayBack(context: TransferContext, wayBack: WayBack): Promise<void>;
  /**
   * Raises the stopped client's record to cover every known duty, and never lowers it. The client
   * has its settings back, but not yet its key. `carry` may never have run.
   * @returns what the operator must do before the client may start, or null.
   */
  restore(context: TransferContext, wayBack: WayBack): Promise<string | null>;
}

export const refuse = (message: string, fix: string): BatonError =>
  new BatonError('GuardRefused', `${message}. Nothing was changed`, { fix });
