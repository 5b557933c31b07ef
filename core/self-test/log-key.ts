import { failed, type CheckOutcome } from './check.ts';

/** CloudWatch Logs has no error code for a refused key: only its message names KMS. */
export const isAboutKey = (message: string): boolean => /\bkms\b/i.test(message);

export const logKeyDenied = (awsMessage: string): CheckOutcome =>
  failed(
    'LogKeyDenied',
    `CloudWatch Logs may not use the key of the log groups (TableKey). AWS reports: ${awsMessage}`,
    'Check that TableKey is enabled, and that its policy allows both the service principal of ' +
      'CloudWatch Logs and the caller’s role through kms:ViaService logs.REGION.amazonaws.com.',
  );
