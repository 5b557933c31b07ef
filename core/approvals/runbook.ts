/** @param url the stack's RunbooksUrl, which may be empty. */
export const formatRunbookLine = (name: string, url = ''): string =>
  `Runbook: ${url || 'docs/runbooks/'}${name}.md`;

/** The address in a message's last line, if the stack has one for its runbooks. */
export const findRunbookUrl = (message: string): string | undefined =>
  /\nRunbook: (https:\/\/\S+\.md)$/.exec(message)?.[1];
