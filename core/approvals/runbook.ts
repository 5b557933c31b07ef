/** @param url the stack's RunbooksUrl, which may be empty. */
export const formatRunbookLine = (name: string, url = ''): string =>
  `Runbook: ${url || 'docs/runbooks/'}${name}.md`;
