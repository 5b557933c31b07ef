import { formatUtc } from '../../core/safety/time.ts';
import type { Level } from '../../core/view/findings.ts';
import { renderFailoverBody } from './failover.ts';
import { defaultFilter, renderFleetBody, getWorstLevel } from './fleet.ts';
import { html, toHtmlString, type Html } from './html.ts';
import { link, type Mode } from './links.ts';
import { command, levelSigns } from './parts.ts';
import { style } from './style.ts';
import { renderValidatorBody } from './validator.ts';
import type {
  FleetFilter,
  FailoverView,
  ValidatorView,
  FleetView,
} from '../../core/view/failover.ts';

/**
 * Renders whole pages, either as a browser document or as the content of a CloudWatch custom
 * widget.
 */

/** Why a page could not be shown, and the command to run next. */
export interface ErrorView {
  readonly atMs: number;
  readonly code: string;
  readonly message: string;
  readonly next: string;
}

export type PageView =
  | { readonly page: 'fleet'; readonly view: FleetView; readonly filter?: FleetFilter }
  | { readonly page: 'validator'; readonly view: ValidatorView }
  | { readonly page: 'failover'; readonly view: FailoverView }
  | { readonly page: 'trouble'; readonly view: ErrorView };

interface PageParts {
  readonly title: string;
  readonly headline: string;
  readonly level: Level;
  readonly trail: Html | null;
  readonly body: Html;
}

const getExecutionLevel = (status: string): Level => {
  if (status === 'SUCCEEDED') return 'calm';
  return status === 'RUNNING' || status === 'UNKNOWN' ? 'look' : 'act';
};

const getPageParts = (mode: Mode, pageView: PageView): PageParts => {
  switch (pageView.page) {
    case 'fleet': {
      const { view } = pageView;
      return {
        title: 'Fleet',
        headline: view.headline,
        level: getWorstLevel(view.rows),
        trail: null,
        body: renderFleetBody(mode, view, pageView.filter ?? defaultFilter),
      };
    }
    case 'validator': {
      const { validator, level } = pageView.view.row;
      return {
        title: validator,
        headline: pageView.view.row.headline,
        level,
        trail: html`<span aria-current="page">${validator}</span>`,
        body: renderValidatorBody(mode, pageView.view),
      };
    }
    case 'failover': {
      const { execution, headline, status, validator } = pageView.view;
      const parent =
        validator !== null &&
        html`${link(mode, { page: 'validator', validator }, validator)}
          <span aria-hidden="true">›</span> `;
      return {
        title: execution,
        headline,
        level: getExecutionLevel(status),
        trail: html`${parent}<span aria-current="page">${execution}</span>`,
        body: renderFailoverBody(mode, pageView.view),
      };
    }
    case 'trouble': {
      const { code, message, next } = pageView.view;
      return {
        title: code,
        headline: `${code}: this page could not be loaded.`,
        level: 'act',
        trail: null,
        body: html`<p class="end">${message}</p>
          <p>Next:</p>
          <p>${command(next)}</p>`,
      };
    }
  }
};

const renderContent = (
  mode: Mode,
  pageView: PageView,
): { readonly title: string; readonly content: Html } => {
  const { title, headline, level, trail, body } = getPageParts(mode, pageView);
  const [sign, tone] = levelSigns[level];
  const home = trail === null ? html`<b>Baton</b>` : link(mode, { page: 'fleet' }, 'Fleet');
  const crumbs = html`<nav aria-label="Where you are">
    ${home}${trail && html` <span aria-hidden="true">›</span> ${trail}`}
  </nav>`;
  const content = html`<header>
      ${crumbs}
      <p class="at">
        as of
        <time datetime="${new Date(pageView.view.atMs).toISOString()}"
          >${formatUtc(pageView.view.atMs)}</time
        >
      </p>
    </header>
    <main id="bt-main" tabindex="-1">
      <h1 class="${tone}">
        <i aria-hidden="true">${sign}</i><span id="bt-headline">${headline}</span>
      </h1>
      ${body}
    </main>`;
  return { title, content };
};

/** The part of a page that is replaced on a live update. */
export const renderPageContent = (pageView: PageView): string =>
  toHtmlString(renderContent({ kind: 'page' }, pageView).content);

/**
 * A document that loads `/console.css` and `/console.js`, and also works without the script.
 * @param live the URL of the event stream for live updates, or null.
 */
export const renderDocument = (pageView: PageView, live: string | null): string => {
  const { title, content } = renderContent({ kind: 'page' }, pageView);
  return toHtmlString(
    html`<!doctype html>
      <html lang="en">
        <head>
          <meta charset="utf-8" />
          <meta name="viewport" content="width=device-width, initial-scale=1" />
          <meta name="color-scheme" content="light dark" />
          <title>${title} · Baton</title>
          <link rel="icon" href="data:," />
          <link rel="stylesheet" href="/console.css" />
          <script src="/console.js" defer></script>
        </head>
        <body>
          <a class="skip" href="#bt-main">Skip to content</a>
          <div class="bt" id="bt" ${live !== null && html` data-live="${live}"`}>${content}</div>
          <p class="sr" id="bt-news" role="status"></p>
        </body>
      </html>`,
  );
};

/** The style sheet shared by the document and the widget. */
export const styleSheet = (): string => toHtmlString(style);

/**
 * The content of a custom widget, with no script and no external resources. Its links invoke
 * `mode.endpoint`.
 */
export const renderWidget = (pageView: PageView, mode: Extract<Mode, { kind: 'widget' }>): string =>
  toHtmlString(
    html`<div class="cwdb-no-default-styles"></div>
      <style>
        ${style}
      </style>
      <div class="bt" lang="en" data-theme="${mode.theme}">
        ${renderContent(mode, pageView).content}
      </div>`,
  );
