// Adds live filtering, copy buttons and live updates. Without this script the page still works
// through its form and links.
const root = document.getElementById('bt');
const announcer = document.getElementById('bt-news');
root.classList.add('js');

const readForm = () => {
  const form = root.querySelector('form.find');
  if (!form) return null;
  const { find, show, sort } = Object.fromEntries(new FormData(form));
  return { words: find.toLowerCase().split(/\s+/).filter(Boolean), find, show, sort };
};

let rows = [];
const readRows = () => {
  rows = [...root.querySelectorAll('table.fleet tbody tr')].map((element) => {
    const { find, show, need, last } = element.dataset;
    return {
      element,
      find,
      shows: show.split(' '),
      need: Number(need),
      last: Number(last),
      name: find.split(' ', 1)[0],
    };
  });
};

const byName = new Intl.Collator('en', { numeric: true });
const orders = {
  attention: (a, b) => a.need - b.need || byName.compare(a.name, b.name),
  name: (a, b) => byName.compare(a.name, b.name),
  last: (a, b) => b.last - a.last || byName.compare(a.name, b.name),
};
let sorted = '';

const filter = () => {
  const criteria = readForm();
  if (!criteria) return;
  let found = 0;
  for (const { element, find, shows } of rows) {
    const hidden =
      !shows.includes(criteria.show) || !criteria.words.every((word) => find.includes(word));
    if (!hidden) found += 1;
    if (element.hidden !== hidden) element.hidden = hidden;
  }
  if (criteria.sort !== sorted) {
    sorted = criteria.sort;
    rows.sort(orders[sorted]);
    root.querySelector('table.fleet tbody').append(...rows.map(({ element }) => element));
  }
  const count = document.getElementById('bt-count');
  const text = `Showing ${found} of ${rows.length}.`;
  if (count.textContent !== text) count.textContent = text;
  const query = new URLSearchParams();
  if (criteria.find) query.set('find', criteria.find);
  if (criteria.show !== 'all') query.set('show', criteria.show);
  if (criteria.sort !== 'attention') query.set('sort', criteria.sort);
  history.replaceState(null, '', query.size ? `?${query}` : location.pathname);
};

// Paint the typed text first, and filter the rows in the next frame.
let isFilterScheduled = false;
const filterSoon = () => {
  if (isFilterScheduled) return;
  isFilterScheduled = true;
  requestAnimationFrame(() =>
    setTimeout(() => {
      isFilterScheduled = false;
      filter();
    }),
  );
};

const addCopyButtons = (selector) => {
  for (const line of root.querySelectorAll(selector)) {
    const button = document.createElement('button');
    button.type = 'button';
    button.className = 'copy';
    button.textContent = 'Copy';
    button.setAttribute('aria-label', `Copy ${line.textContent}`);
    line.after(button);
  }
};

// Shows the reader's local time next to each UTC time, unless they are the same.
const local = new Intl.DateTimeFormat('en-GB', {
  hour: '2-digit',
  minute: '2-digit',
  timeZoneName: 'short',
});
const withLocalTimes = (text) =>
  text.replaceAll(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC/g, (utc) => {
    const moment = new Date(`${utc.slice(0, 19).replace(' ', 'T')}Z`);
    return moment.getTimezoneOffset() ? `${utc} (${local.format(moment)})` : utc;
  });

const addLocalTimes = () => {
  const texts = document.createTreeWalker(root, window.NodeFilter.SHOW_TEXT);
  for (let text = texts.nextNode(); text; text = texts.nextNode()) {
    if (text.data.includes(' UTC')) text.data = withLocalTimes(text.data);
  }
};

const enhancePage = () => {
  addLocalTimes();
  readRows();
  sorted = root.querySelector('form.find [name=sort] [selected]')?.value ?? '';
  // Hundreds of buttons would get in the way of keyboard navigation.
  addCopyButtons(rows.length <= 50 ? 'code.cmd' : 'code.cmd:not(.fleet code)');
};

root.addEventListener('input', (event) => {
  if (event.target.closest('form.find')) filterSoon();
});
root.addEventListener('submit', (event) => {
  event.preventDefault();
  filter();
});
root.addEventListener('click', async (event) => {
  const button = event.target.closest('button.copy');
  if (!button) return;
  const line = button.previousElementSibling.textContent;
  const copied = await navigator.clipboard.writeText(line).then(
    () => true,
    () => false,
  );
  announcer.textContent = copied
    ? `Copied: ${line}`
    : 'Copying failed. Select the text and copy it by hand.';
  button.textContent = copied ? 'Copied' : 'Copy by hand';
});

// Identifies an element across live updates, so that an update does not move the focus.
const getFocusKey = (element) =>
  element &&
  root.contains(element) &&
  (element.name || element.getAttribute('href') || element.getAttribute('aria-label'));
const restoreFocus = (name, selection) => {
  if (!name) return;
  const found = [...root.querySelectorAll('a, button, input, select, summary')].find(
    (element) => getFocusKey(element) === name,
  );
  found?.focus({ preventScroll: true });
  if (selection && found?.setSelectionRange) found.setSelectionRange(...selection);
};

// Changes only what differs, so that an update keeps the scroll position, the selected text and an
// open drop-down list. An element with an id never becomes another one, or the focus and a click
// that is under way would go to its neighbour.
const patchChildren = (shown, wanted) => {
  const unused = [...shown.childNodes];
  for (const next of [...wanted.childNodes]) {
    const index = next.id ? unused.findIndex(({ id }) => id === next.id) : 0;
    const isNew = index === -1 || unused.length === 0 || (!next.id && unused[0].id);
    if (isNew) {
      shown.insertBefore(next, unused[0] ?? null);
      continue;
    }
    for (const skipped of unused.splice(0, index)) skipped.remove();
    const node = unused.shift();
    if (node.nodeName !== next.nodeName) node.replaceWith(next);
    else if (!node.isEqualNode(next)) patchNode(node, next);
  }
  for (const extra of unused) extra.remove();
};

const patchNode = (node, next) => {
  if (node.nodeType !== node.ELEMENT_NODE) {
    node.data = next.data;
    return;
  }
  for (const name of node.getAttributeNames()) {
    if (!next.hasAttribute(name)) node.removeAttribute(name);
  }
  for (const { name, value } of next.attributes) {
    if (node.getAttribute(name) !== value) node.setAttribute(name, value);
  }
  patchChildren(node, next);
};

const updatePage = (text) => {
  const before = document.getElementById('bt-headline').textContent;
  const focused = document.activeElement;
  const name = getFocusKey(focused);
  const selection =
    focused?.name === 'find' ? [focused.selectionStart, focused.selectionEnd] : null;
  const open = [...root.querySelectorAll('details[open]')].map((details) => details.id);
  const criteria = readForm();
  const page = new DOMParser().parseFromString(text, 'text/html');
  patchChildren(root, page.body);
  enhancePage();
  for (const details of root.querySelectorAll('details')) details.open = open.includes(details.id);
  if (criteria) {
    for (const field of ['find', 'show', 'sort'])
      root.querySelector(`form.find [name=${field}]`).value = criteria[field];
    filter();
  }
  restoreFocus(name, selection);
  const after = document.getElementById('bt-headline').textContent;
  if (after !== before) announcer.textContent = after;
};

const setStaleBanner = (text) => {
  const shown = root.querySelector('.stale');
  if ((shown?.textContent ?? '') === text) return;
  shown?.remove();
  if (text === '') return;
  const line = document.createElement('aside');
  line.className = 'stale';
  line.textContent = text;
  root.querySelector('header').after(line);
  announcer.textContent = text;
};

const maxSilenceMs = 30_000;

enhancePage();
if (root.dataset.live) {
  const source = new EventSource(root.dataset.live);
  const onSilence = () => {
    if (root.querySelector('.stale')) return;
    const time = root.querySelector('time').textContent;
    setStaleBanner(`! Not updating: Baton does not respond. This page is as of ${time}.`);
  };
  // A frozen server or a lost network raises no error.
  let silence = setTimeout(onSilence, maxSilenceMs);
  const onUpdate = () => {
    clearTimeout(silence);
    silence = setTimeout(onSilence, maxSilenceMs);
    setStaleBanner('');
  };
  source.addEventListener('page', (event) => {
    onUpdate();
    updatePage(JSON.parse(event.data));
  });
  source.addEventListener('still', (event) => {
    root.querySelector('.at time').textContent = withLocalTimes(JSON.parse(event.data));
    onUpdate();
  });
  source.addEventListener('end', (event) => {
    source.close();
    setStaleBanner(JSON.parse(event.data));
  });
  source.addEventListener('away', (event) => setStaleBanner(JSON.parse(event.data)));
  source.addEventListener('error', onSilence);
}
