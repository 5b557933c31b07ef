import { createHmac } from 'node:crypto';

/**
 * From docs.slack.dev, "Verifying requests from Slack". Written independently of core, so that each
 * checks the other.
 */
export const signRequest = (
  secret: string,
  timestamp: string,
  body: string | Uint8Array,
): string => {
  const mac = createHmac('sha256', secret);
  mac.update('v0:');
  mac.update(timestamp);
  mac.update(':');
  mac.update(body);
  return `v0=${mac.digest('hex')}`;
};
