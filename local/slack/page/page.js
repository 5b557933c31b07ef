import { renderBlocks, el } from './draw.js';

/** The channel as one user sees it, and that user's actions. */

const byId = (id) => document.getElementById(id);
const [who, list, news, dialog, confirmation] = ['who', 'messages', 'news', 'view', 'confirm'].map(
  byId,
);
let state = null;
/** Warnings beside a message, which Slack shows when the app does not respond to a press. */
const warnings = new Map();
let shownView = null;

const me = () => who.value;

const post = async (path, body) => {
  const response = await fetch(path, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ user: me(), ...body }),
  });
  return response.ok ? response.json() : { warning: 'This is there no more.' };
};

/** @returns whether the user confirms. */
const confirmed = (of) =>
  new Promise((resolve) => {
    byId('confirm-title').textContent = of.title;
    byId('confirm-text').textContent = of.text;
    byId('confirm-yes').textContent = of.yes;
    byId('confirm-yes').className = of.style;
    byId('confirm-no').textContent = of.no;
    const finish = (yes) => () => {
      confirmation.returnValue = yes ? 'yes' : 'no';
      confirmation.close();
    };
    byId('confirm-yes').onclick = finish(true);
    byId('confirm-no').onclick = finish(false);
    confirmation.returnValue = 'no';
    confirmation.onclose = () => {
      // The close event of the previous confirmation can arrive after this one has opened.
      if (!confirmation.open) resolve(confirmation.returnValue === 'yes');
    };
    confirmation.showModal();
    byId('confirm-no').focus();
  });

const onPress = (place, key) => async (block, button, element) => {
  if (button.confirm && !(await confirmed(button.confirm))) return;
  element.setAttribute('aria-busy', 'true');
  element.disabled = true;
  const outcome = await post('/page/press', { ...place, block: block.id, action: button.action });
  if (outcome.warning) warnings.set(key, outcome.warning);
  else warnings.delete(key);
  element.removeAttribute('aria-busy');
  element.disabled = false;
  draw();
};

const formatTime = (ts) =>
  new Date(Number(ts.split('.')[0]) * 1_000).toLocaleTimeString('en-US', {
    hour: 'numeric',
    minute: '2-digit',
  });

const renderMessage = (message, { inThread, replies }) => {
  const warning = warnings.get(message.ts);
  const level = inThread ? 3 : 2;
  return el(
    'li',
    {
      class: message.whisper ? 'message whisper' : 'message',
      'data-ts': message.ts,
      tabindex: '-1',
    },
    el(
      'p',
      { class: 'from' },
      el('strong', {}, message.from),
      ' ',
      el('span', { class: 'dim' }, `app, ${formatTime(message.ts)}`),
      message.edited ? el('span', { class: 'dim' }, ' (edited)') : null,
    ),
    message.whisper ? el('p', { class: 'dim' }, 'Only visible to you') : null,
    !inThread && message.threadTs !== undefined
      ? el('p', { class: 'dim' }, 'also sent from a thread')
      : null,
    ...renderBlocks(message.blocks, { level, press: onPress({ ts: message.ts }, message.ts) }),
    warning ? el('p', { class: 'error', role: 'alert' }, `⚠ ${warning}`) : null,
    replies.length > 0
      ? el(
          'details',
          { open: true },
          el('summary', {}, replies.length === 1 ? '1 reply' : `${replies.length} replies`),
          el(
            'ol',
            { class: 'thread', 'aria-label': 'Thread' },
            ...replies.map((reply) => renderMessage(reply, { inThread: true, replies: [] })),
          ),
        )
      : null,
  );
};

/** A message is redrawn only when it changes, so that it keeps the focus. */
const drawn = new Map();
const drawMessages = () => {
  const all = [
    ...state.messages,
    ...state.whispers.map((message) => ({ ...message, whisper: true })),
  ];
  const top = all
    .filter((message) => message.threadTs === undefined || message.broadcast)
    .sort((a, b) => (a.ts < b.ts ? -1 : 1));
  const keys = new Set();
  const items = top.map((message) => {
    const replies =
      message.threadTs === undefined
        ? all
            .filter(({ threadTs }) => threadTs === message.ts)
            .sort((a, b) => (a.ts < b.ts ? -1 : 1))
        : [];
    const now = JSON.stringify([
      message,
      replies,
      [message, ...replies].map(({ ts }) => warnings.get(ts)),
    ]);
    keys.add(message.ts);
    const before = drawn.get(message.ts);
    if (before?.now === now) return before.item;
    const item = renderMessage(message, { inThread: false, replies });
    const hadFocus = before?.item.contains(document.activeElement);
    drawn.set(message.ts, { now, item });
    before?.item.replaceWith(item);
    if (hadFocus) item.focus();
    return item;
  });
  for (const key of drawn.keys()) if (!keys.has(key)) drawn.delete(key);
  for (const item of [...list.children]) if (!items.includes(item)) item.remove();
  for (const [at, item] of items.entries())
    if (list.children[at] !== item) list.insertBefore(item, list.children[at] ?? null);
  byId('empty').hidden = items.length > 0;
};

const readValues = () =>
  Object.fromEntries(
    [...dialog.querySelectorAll('[data-block]')]
      .filter((field) => field.type !== 'radio' || field.checked)
      .map((field) => [field.dataset.block, field.value]),
  );

const submit = async (view) => {
  const values = readValues();
  for (const button of dialog.querySelectorAll('button')) button.disabled = true;
  const outcome = await post('/page/submit', { view: view.id, values });
  if (outcome.errors || outcome.warning)
    drawView(view, { values, errors: outcome.errors ?? {}, warning: outcome.warning });
  await load();
};

const closeView = async (view) => {
  await post('/page/close', { view: view.id });
  await load();
};

const drawView = (view, of = { values: {}, errors: {} }) => {
  shownView = `${view.id} ${view.hash}`;
  const form = el(
    'form',
    { method: 'dialog', novalidate: true },
    el('h2', { id: 'view-title' }, view.title),
    ...renderBlocks(view.blocks, { level: 3, ...of, press: onPress({ view: view.id }, view.id) }),
    of.warning ? el('p', { class: 'error', role: 'alert' }, of.warning) : null,
    el(
      'p',
      { class: 'buttons' },
      el('button', { type: 'button', onclick: () => closeView(view) }, view.close),
      view.submit ? el('button', { type: 'submit', class: 'primary' }, view.submit) : null,
    ),
  );
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    void submit(view);
  });
  dialog.replaceChildren(form);
  dialog.oncancel = (event) => {
    event.preventDefault();
    void closeView(view);
  };
  if (!dialog.open) dialog.showModal();
  (
    dialog.querySelector('[aria-invalid]') ??
    dialog.querySelector('[data-block]') ??
    dialog.querySelector('button')
  ).focus();
};

const draw = () => {
  byId('channel').textContent = state.channel;
  document.title = `#${state.channel}`;
  drawMessages();
  if (state.view && shownView !== `${state.view.id} ${state.view.hash}`) drawView(state.view);
  if (!state.view && dialog.open) {
    shownView = null;
    dialog.close();
    dialog.replaceChildren();
  }
  if (!state.view) shownView = null;
};

const drawPeople = () => {
  if (who.options.length > 0) return;
  who.append(
    ...state.people.map(({ id, name, about }) => el('option', { value: id }, `${name} (${about})`)),
  );
  const before = globalThis.sessionStorage.getItem('who');
  if (before !== null && state.people.some(({ id }) => id === before)) who.value = before;
};

let loads = 0;
const load = async () => {
  loads += 1;
  const mine = loads;
  const response = await fetch(me() ? `/page/state?as=${encodeURIComponent(me())}` : '/page/state');
  const next = await response.json();
  // Ignore a response that a later one has overtaken.
  if (mine !== loads || !response.ok) return;
  const first = state === null;
  const [before, count] = [state?.messages.length ?? 0, next.messages.length];
  state = next;
  drawPeople();
  if (first && me() !== state.people[0].id) return load();
  draw();
  if (!first && count > before) news.textContent = 'New message';
};

who.addEventListener('change', () => {
  globalThis.sessionStorage.setItem('who', me());
  warnings.clear();
  if (dialog.open) dialog.close();
  shownView = null;
  void load();
});

const events = new EventSource('/page/events');
events.onmessage = () => {
  byId('gone').hidden = true;
  void load();
};
events.onerror = () => {
  byId('gone').hidden = false;
};
