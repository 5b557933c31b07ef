/** Why a power switch cannot be used. */
export const powerErrorCodes = [
  /** The service, controller or webhook does not respond. */
  'PowerUnreachable',
  /** It rejects the caller's role, password or secret. */
  'PowerNotAllowed',
  /** It responds for another machine. */
  'PowerOtherMachine',
  /** Its response is unusable. */
  'PowerUnusable',
  /** The secret cannot be read. */
  'PowerSecretMissing',
] as const;
