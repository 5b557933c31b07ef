import { describe, expect, test } from 'vitest';
import { errorNamed } from '../../test/support/message-matchers.ts';
import { html, toHtmlString } from './html.ts';

const render = (value: string): string => toHtmlString(html`<p title="${value}">${value}</p>`);

describe('a value', () => {
  test.each([
    ['<script>alert(1)</script>', '&lt;script&gt;alert(1)&lt;/script&gt;'],
    [`" onload="x' y='`, '&quot; onload=&quot;x&#39; y=&#39;'],
    ['&lt;', '&amp;lt;'],
    ['</title></style>', '&lt;/title&gt;&lt;/style&gt;'],
  ])('%s never becomes markup', (value, escaped) => {
    expect(render(value)).toBe(`<p title="${escaped}">${escaped}</p>`);
  });
  test.each(['\u202egnp.exe', '\u0000', '\u200b', '\u2066', '\u001b[31m'])(
    'with invisible or direction-changing characters is made visible: %j',
    (value) => {
      expect(render(value)).toContain('\ufffd');
      expect(render(value)).not.toContain(value.slice(0, 1));
    },
  );
  test('keeps its line breaks', () => {
    expect(toHtmlString(html`<p>${'one\n  two'}</p>`)).toBe('<p>one\n  two</p>');
  });
  test('that is empty renders nothing, but zero is rendered', () => {
    expect(toHtmlString(html`<p>${null}${undefined}${false}${0}</p>`)).toBe('<p>0</p>');
  });
  test('that is HTML, or a list of HTML, is inserted unchanged', () => {
    expect(
      toHtmlString(
        html`<ul>
          ${['<a>', 'b'].map((item) => html`<li>${item}</li>`)}
        </ul>`,
      ),
    ).toBe('<ul>\n<li>&lt;a&gt;</li><li>b</li>\n</ul>');
  });
  test('as an attribute without quotes is refused', () => {
    expect(() => html`<p class=${'x'}></p>`).toThrow(errorNamed('Error'));
  });
  test('that only looks like finished HTML is refused', () => {
    expect(() => html`<p>${{ text: '<b>' }}</p>`).toThrow(TypeError);
  });
});

test("the source code's indentation is removed", () => {
  expect(
    toHtmlString(
      html`<ul>
        <li>one</li>
      </ul>`,
    ),
  ).toBe('<ul>\n<li>one</li>\n</ul>');
});
