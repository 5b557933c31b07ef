import { expect, test } from 'vitest';
import { toHtmlString } from '../../../../functions/console/html.ts';
import { renderRunbook } from './runbook.ts';

test.each([
  ['## When many fail', '<h2 id="when-many-fail">When many fail</h2>'],
  ['[Stop](README.md#how-to)', '<a href="/runbooks/README#how-to">Stop</a>'],
  ['[retries](../operations/on-call.md)', '(docs/operations/on-call.md)'],
  ['```sh\nbaton status <VALIDATOR>\n```', '<pre>baton status &lt;VALIDATOR&gt;</pre>'],
  ['| a |\n|---|\n| `b` |', '<td><code>b</code></td>'],
  ['<script>alert(1)</script>', '&lt;script&gt;'],
])('%j is rendered', (markdown, expected) => {
  expect(toHtmlString(renderRunbook('Name', markdown, 0).body)).toContain(expected);
});
