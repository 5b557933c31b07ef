import type { Level } from '../../core/problems/kinds.ts';
import { formatUtc } from '../../core/safety/time.ts';
import { html, toHtmlString, type Html } from './html.ts';
import { link, type Mode } from './links.ts';
import { levelSigns } from './parts.ts';

/** What every page has around its body: the header, the headline and the document. */

export interface PageParts {
  readonly title: string;
  readonly headline: string;
  readonly level: Level;
  readonly trail: Html | null;
  readonly body: Html;
}

export interface Page extends PageParts {
  readonly atMs: number;
}

/** The part of a page that is replaced on a live update. */
export const renderFrame = (mode: Mode, { atMs, headline, level, trail, body }: Page): Html => {
  const [sign, tone] = levelSigns[level];
  const home = trail === null ? html`<b>Baton</b>` : link(mode, { page: 'fleet' }, 'Fleet');
  const crumbs = html`<nav aria-label="Where you are">
    ${home}${trail && html` <span aria-hidden="true">›</span> ${trail}`}
  </nav>`;
  return html`<header>
      ${crumbs}
      <p class="at">
        as of
        <time datetime="${new Date(atMs).toISOString()}">${formatUtc(atMs)}</time>
      </p>
    </header>
    <main id="bt-main" tabindex="-1">
      <h1 class="${tone}">
        <i aria-hidden="true">${sign}</i><span id="bt-headline">${headline}</span>
      </h1>
      ${body}
    </main>`;
};

/**
 * A document that loads `/console.css` and `/console.js`, and also works without the script.
 * @param live the URL of the event stream for live updates, or null.
 */
export const renderFramedDocument = (page: Page, live: string | null): string => {
  const content = renderFrame({ kind: 'page' }, page);
  return toHtmlString(
    html`<!doctype html>
      <html lang="en">
        <head>
          <meta charset="utf-8" />
          <meta name="viewport" content="width=device-width, initial-scale=1" />
          <meta name="color-scheme" content="light dark" />
          <title>${page.title} · Baton</title>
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
