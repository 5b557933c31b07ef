/** Explains in the guard's log why a request to AWS failed. */

/** AWS does not accept the credentials themselves, so new ones may help. */
const rejections: readonly string[] = [
  'ExpiredToken',
  'ExpiredTokenException',
  'InvalidClientTokenId',
  'UnrecognizedClientException',
];

/** The first pattern that matches an error's code gives the advice. */
const advice: readonly (readonly [RegExp, string])[] = [
  [
    new RegExp(`^(${rejections.join('|')})$`),
    'AWS rejects the credentials. The guard renews them. If this lasts, check the instance profile, or the SSM agent on a hybrid node.',
  ],
  [
    /^CredentialsProviderError$/,
    'The machine has no credentials. Check the instance profile, or the SSM agent on a hybrid node.',
  ],
  [/^AccessDenied/, "The node's role lacks a permission. Next: baton doctor"],
  [
    /^(InvalidSignatureException|SignatureDoesNotMatch|RequestExpired)$/,
    "AWS rejects the request's signature. Check the machine's clock.",
  ],
  [/^ResourceNotFoundException$/, 'Check "table" and "region" in the guard\'s file.'],
  [/^ERR_PROXY_TUNNEL 407$/, 'The proxy rejects the user name or password in https_proxy.'],
  [/^ERR_PROXY_TUNNEL/, 'The proxy refuses to open a tunnel. Allow CONNECT to AWS on port 443.'],
  [
    /CERT|^UNABLE_TO_VERIFY/,
    'The TLS certificate is not trusted. If a proxy inspects TLS, exempt AWS from that, because keys travel on these connections.',
  ],
  [/^SyntaxError$/, 'The response is not from AWS. Check https_proxy and AWS_ENDPOINT_URL.'],
  [/^(ENOTFOUND|EAI_AGAIN)$/, 'The host name does not resolve. Check DNS and https_proxy.'],
  [
    /^(TimeoutError|E[A-Z]+)$/,
    'There is no response. Check AWS Health, the network, the firewall and https_proxy.',
  ],
];

const getRootCause = (error: unknown): unknown =>
  error instanceof Error && error.cause instanceof Error ? getRootCause(error.cause) : error;

/** Never the message: it may quote a signed request or the proxy's URL, and it varies. */
const getFailureCode = (error: unknown): string => {
  const { name, code, statusCode } = getRootCause(error) as NodeJS.ErrnoException & {
    statusCode?: number;
  };
  if (typeof code !== 'string') return name;
  return statusCode === undefined ? code : `${code} ${statusCode}`;
};

export const isCredentialRejection = (error: unknown): boolean =>
  rejections.includes(getFailureCode(error));

/** False for a refused condition, which is a response, and for a request that the guard cancelled. */
export const isAwsFailure = (error: unknown): boolean =>
  !['ConditionalCheckFailedException', 'AbortError'].includes(getFailureCode(error));

/** The error's code, then the likely cause and what to check. */
export const explainAwsFailure = (error: unknown): string => {
  const code = getFailureCode(error);
  const [, text] = advice.find(([pattern]) => pattern.test(code)) ?? [];
  return text === undefined ? `${code}.` : `${code}. ${text}`;
};
