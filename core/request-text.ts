/** What approvers read, in parts. */
export interface RequestText {
  /** What Baton does once the request is approved. */
  readonly effect: string;
  /** For an attestation: the command that fences the node. It is shown exactly, for copying. */
  readonly fence?: string | undefined;
  readonly powerCut?: string | undefined;
  readonly risk?: string | undefined;
  readonly moves?: string | undefined;
  /** Who must approve, if the validators of a list have different policies. */
  readonly approvers?: string | undefined;
  /** The only part that quotes operators and nodes. It is stored last, so it cannot forge another. */
  readonly cause?: string | undefined;
}

/** For display only. core/compat/stored-request.ts has the stored form. */
export const requestLabels = {
  effect: 'What will happen',
  fence: 'Fence command',
  powerCut: 'Power cut',
  risk: 'Risk',
  moves: 'Moves',
  approvers: 'Approvals needed',
  cause: 'What happened',
} as const satisfies Record<keyof RequestText, string>;

export const maxRequestLength = 2_000;

export const noPowerCut = 'None.';
