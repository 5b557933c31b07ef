import { isIP } from 'node:net';
import * as z from 'zod';
import { isPublic } from './public-address.ts';

/**
 * Which addresses may be called. The stack calls only the public internet, and the local cloud only
 * this machine. `baton watch` runs in its operator's own network, and may call any.
 */
export type AlertScope = 'public' | 'loopback' | 'any';

const maxUrlLength = 1_000;

const dottedHostPattern = /^(?:[a-z0-9_-]+\.)+[a-z0-9-]+$/;
/** Host names that are never public. The resolved address is checked when the request is made. */
const internalHostPattern = /(?:^|\.)(?:localhost|local|internal|lan|home\.arpa)$/;

const isPublicUrl = (text: string): boolean => {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url?.protocol !== 'https:' || url.username !== '' || url.password !== '' || url.hash !== '') {
    return false;
  }
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1').replace(/\.$/, '');
  return isIP(host) === 0
    ? dottedHostPattern.test(host) && !internalHostPattern.test(host)
    : isPublic(host);
};

const isHttpUrl = (text: string): boolean =>
  URL.canParse(text) && /^https?:\/\/[^/@]+(\/|\?|$)/.test(text);

const urlRules: Readonly<Record<AlertScope, readonly [(text: string) => boolean, string]>> = {
  public: [isPublicUrl, 'expected a public https URL'],
  loopback: [(text) => /^http:\/\/127\.0\.0\.1:\d{1,5}\//.test(text), 'expected this machine'],
  any: [isHttpUrl, 'expected an http or https URL without a user name'],
};

export const destinationUrl = (scope: AlertScope): z.ZodType<string> =>
  z
    .string()
    .max(maxUrlLength)
    .refine(...urlRules[scope]);
