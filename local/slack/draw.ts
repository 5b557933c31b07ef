import type { Block, Button, TextObject } from './blocks.ts';
import { parseMrkdwn, unescaped, type Span } from './text.ts';
import { app, type Message, type View, type Workspace } from './workspace.ts';

/**
 * What one user sees, as data without markup. The page builds elements from it, and never parses
 * text as HTML.
 */

const spans = ({ type, text }: TextObject): readonly Span[] =>
  type === 'mrkdwn' ? parseMrkdwn(text) : [{ kind: 'text', text: unescaped(text), styles: [] }];
const plainText = (object: { readonly text: string } | undefined): string | undefined =>
  object === undefined ? undefined : unescaped(object.text);

const renderButton = ({
  action_id: action,
  text,
  style,
  confirm,
  url,
  accessibility_label: label,
}: Button) => ({
  action,
  text: plainText(text),
  style,
  url,
  label,
  confirm: confirm && {
    title: plainText(confirm.title),
    text: plainText(confirm.text),
    yes: plainText(confirm.confirm),
    no: plainText(confirm.deny),
    style: confirm.style ?? 'primary',
  },
});

const renderBlock = (block: Block): Record<string, unknown> => {
  const { type, block_id: id } = block;
  switch (block.type) {
    case 'header':
      return { type, id, text: plainText(block.text) };
    case 'divider':
      return { type, id };
    case 'section':
      return {
        type,
        id,
        spans: block.text ? spans(block.text) : [],
        fields: (block.fields ?? []).map(spans),
        elements: block.accessory ? [renderButton(block.accessory)] : [],
      };
    case 'context':
      return { type, id, parts: block.elements.map(spans) };
    case 'actions':
      return { type, id, elements: block.elements.map(renderButton) };
    case 'input': {
      if (block.element.type === 'radio_buttons') {
        const options = block.element.options.map(({ text, value }) => ({
          text: plainText(text),
          value,
        }));
        return {
          type: 'choice',
          id,
          label: plainText(block.label),
          hint: plainText(block.hint),
          options,
        };
      }
      const {
        initial_value: value,
        multiline,
        max_length: maxLength,
        placeholder,
        focus_on_load: focus,
      } = block.element;
      return {
        type,
        id,
        label: plainText(block.label),
        hint: plainText(block.hint),
        optional: block.optional === true,
        value,
        multiline: multiline === true,
        longest: maxLength,
        placeholder: plainText(placeholder),
        focus: focus === true,
      };
    }
  }
};

const renderMessage = (message: Message): Record<string, unknown> => ({
  ts: message.ts,
  from: app.name,
  edited: message.edited,
  threadTs: message.threadTs,
  broadcast: message.broadcast,
  // A client that shows blocks does not show the fallback text.
  blocks: message.blocks
    ? message.blocks.map(renderBlock)
    : [{ type: 'section', spans: parseMrkdwn(message.text), fields: [], elements: [] }],
});

const renderView = ({ id, hash, sent, blocks }: View): Record<string, unknown> => ({
  id,
  hash,
  title: plainText(sent.title),
  submit: sent.submit_disabled === true ? undefined : plainText(sent.submit),
  close: plainText(sent.close) ?? 'Cancel',
  blocks: blocks.map(renderBlock),
});

/** @param user the viewer. */
export const renderPage = (workspace: Workspace, user: string): Record<string, unknown> => {
  const { channelName, people } = workspace.options;
  const openView = workspace.getTopView(user);
  return {
    channel: channelName,
    people: people.map(({ id, name, about }) => ({ id, name, about })),
    messages: [...workspace.messages.values()].map(renderMessage),
    whispers: workspace.whispers
      .filter((whisper) => whisper.user === user)
      .map(({ ts, threadTs, text }) => ({
        ts,
        threadTs,
        from: app.name,
        blocks: [{ type: 'section', spans: parseMrkdwn(text), fields: [], elements: [] }],
      })),
    view: openView ? renderView(openView) : null,
  };
};
