/** undefined */

export interface NodeView {
  readonly name: string;
  readonly id: string;
  readonly holder: boolean;
  readonly guard: 'alive' | 'silent' | 'never reported' | 'unknown';
  readonly gate: 'open' | 'closed' | 'unknown';
  /** The term it is armed for; null when it is not armed, or nobody knows. */
  readonly armedTerm: number | null;
  readonly synced: boolean | null;
  readonly height: number | null;
  /** Behind the highest of the nodes. */
  readonly lag: number | null;
  readonly build: string | null;
  readonly distress: string | null;
  /** Why it could not take over, or null. */
  readonly notReady: string | null;
}
