import { formatRunbookLine } from '../../core/approvals/runbook.ts';
import { html, type Html, type Value } from './html.ts';
import type { FleetFilter } from '../../core/view/failover.ts';

/** Links between pages: URLs in a browser, and function invocations in a CloudWatch widget. */

export type Mode =
  | { readonly kind: 'page' }
  /** @property endpoint the ARN of the function to invoke. */
  | {
      readonly kind: 'widget';
      readonly endpoint: string;
      readonly theme: 'light' | 'dark';
      /** Base URL of the runbooks. Empty if none is configured. */
      readonly runbooks?: string;
    };

export type LinkTarget =
  | ({ readonly page: 'fleet' } & Partial<FleetFilter>)
  | { readonly page: 'validator'; readonly validator: string }
  | { readonly page: 'failover'; readonly execution: string };

const toUrl = (target: LinkTarget): string => {
  if (target.page === 'validator') return `/validator/${encodeURIComponent(target.validator)}`;
  if (target.page === 'failover') return `/failover/${encodeURIComponent(target.execution)}`;
  const { page: _page, ...filter } = target;
  const query = new URLSearchParams(Object.entries(filter)).toString();
  return query === '' ? '/' : `/?${query}`;
};

/**
 * In a widget, `cwdb-action` makes the preceding element clickable. That element has no `href`,
 * which would leave the dashboard.
 */
export const link = (
  mode: Mode,
  target: LinkTarget,
  label: Value,
  options: { readonly current?: boolean } = {},
): Html => {
  const current = options.current === true && html` aria-current="true"`;
  if (mode.kind === 'page') return html`<a href="${toUrl(target)}" ${current}>${label}</a>`;
  const call = html`<cwdb-action action="call" endpoint="${mode.endpoint}"
    >${JSON.stringify(target)}</cwdb-action
  >`;
  return html`<a class="go" role="button" tabindex="0" ${current}>${label}</a>${call}`;
};

export const runbookLink = (mode: Mode, name: string): Html => {
  if (mode.kind === 'page') return html`<a href="/runbooks/${name}">Runbook ${name}</a>`;
  return mode.runbooks
    ? html`<a href="${mode.runbooks}${name}.md">Runbook ${name}</a>`
    : html`${formatRunbookLine(name)}`;
};
