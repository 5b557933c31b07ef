import type { Level } from '../../core/problems/kinds.ts';
import { renderFailoverBody } from './failover.ts';
import { renderFleetBody, getWorstLevel } from './fleet.ts';
import { renderFrame, renderFramedDocument, type Page, type PageParts } from './frame.ts';
import { html, toHtmlString } from './html.ts';
import { link, type Mode } from './links.ts';
import { command } from './parts.ts';
import { defaultFilter } from './search-form.ts';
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

export const toPage = (pageView: PageView, mode: Mode = { kind: 'page' }): Page => ({
  ...getPageParts(mode, pageView),
  atMs: pageView.view.atMs,
});

/** @param live the URL of the event stream for live updates, or null. */
export const renderDocument = (pageView: PageView, live: string | null): string =>
  renderFramedDocument(toPage(pageView), live);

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
        ${renderFrame(mode, toPage(pageView, mode))}
      </div>`,
  );
