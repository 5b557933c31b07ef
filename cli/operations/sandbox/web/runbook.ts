import { posix } from 'node:path';
import { lexer, type MarkedToken, type Token, type Tokens } from 'marked';
import type { Page } from '../../../../functions/console/frame.ts';
import { html, type Html, type Value } from '../../../../functions/console/html.ts';

/** Renders a runbook as a console page. Its tokens pass through `html`, so all text is escaped. */

const toAnchor = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\w -]/g, '')
    .replaceAll(' ', '-');

/** Only the runbooks are served, so a link to another page of the manual shows its path. */
const renderLink = ({ href, tokens }: Tokens.Link): Html => {
  const label = renderTokens(tokens);
  if (/^(?:https:|#)/.test(href)) return html`<a href="${href}">${label}</a>`;
  if (!href.includes('/')) return html`<a href="/runbooks/${href.replace('.md', '')}">${label}</a>`;
  return html`${label} <span class="dim">(${posix.join('docs/runbooks', href)})</span>`;
};

const renderTable = ({ header, rows }: Tokens.Table): Html =>
  html`<table>
    <thead>
      <tr>
        ${header.map(({ tokens }) => html`<th scope="col">${renderTokens(tokens)}</th>`)}
      </tr>
    </thead>
    <tbody>
      ${rows.map(
        (row) =>
          html`<tr>
            ${row.map(({ tokens }) => html`<td>${renderTokens(tokens)}</td>`)}
          </tr>`,
      )}
    </tbody>
  </table>`;

const renderToken = (token: MarkedToken): Value => {
  if (token.type === 'heading') {
    // The frame shows the title.
    if (token.depth === 1) return null;
    const id = toAnchor(token.text);
    const text = renderTokens(token.tokens);
    return token.depth === 2
      ? html`<h2 id="${id}">${text}</h2>`
      : html`<h3 id="${id}">${text}</h3>`;
  }
  if (token.type === 'list') {
    const items = token.items.map(({ tokens }) => html`<li>${renderTokens(tokens)}</li>`);
    return token.ordered
      ? html`<ol start="${token.start}">
          ${items}
        </ol>`
      : html`<ul>
          ${items}
        </ul>`;
  }
  if (token.type === 'paragraph') return html`<p>${renderTokens(token.tokens)}</p>`;
  if (token.type === 'code') return html`<pre>${token.text}</pre>`;
  if (token.type === 'codespan') return html`<code>${token.text}</code>`;
  if (token.type === 'strong') return html`<b>${renderTokens(token.tokens)}</b>`;
  if (token.type === 'em') return html`<em>${renderTokens(token.tokens)}</em>`;
  if (token.type === 'link') return renderLink(token);
  if (token.type === 'table') return renderTable(token);
  if ('tokens' in token && token.tokens) return renderTokens(token.tokens);
  return 'text' in token ? token.text : null;
};

const renderTokens = (tokens: readonly Token[]): Value[] =>
  (tokens as readonly MarkedToken[]).map(renderToken);

export const renderRunbook = (name: string, markdown: string, atMs: number): Page => ({
  atMs,
  title: name,
  headline: `Runbook: ${name}`,
  level: 'note',
  trail: html`<span aria-current="page">${name}</span>`,
  body: html`<div class="runbook">${renderTokens(lexer(markdown))}</div>`,
});
