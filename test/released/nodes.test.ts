import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { parseSlackRequest } from '../../core/slack/request.ts';
import { FakeNode } from '../integration/documents/fake-node.ts';
import { toFormBody, makeClickPayload, makeSubmission } from '../support/alerts/slack.ts';
import { restoreFolder, sample, sampleFile, type StoredFolder } from './stored.ts';
import { releases } from './tree.ts';

/** Nodes and Slack messages can be older than the stack that handles them. */

describe.each(releases)('%s', (release) => {
  describe('a node that the release set up', () => {
    let node: FakeNode;
    beforeEach(() => {
      node = new FakeNode();
      const { cometbft = {} } = sample<Record<string, StoredFolder>>(release, 'folders.json');
      restoreFolder(join(node.root, 'var/lib/baton/hub-1'), cometbft);
      writeFileSync(
        join(node.root, 'etc/baton/hub-1.env'),
        readFileSync(sampleFile(release, 'facts.env')),
      );
    });
    afterEach(() => {
      node.remove();
    });
    test('is fenced by the current document, which reports its last duty', () => {
      const { code, last } = node.run('fence', { SSM_Term: '3' });
      expect([code, last]).toMatchObject([
        0,
        { ok: true, term: 3, watermark: { kind: 'consensus', height: 5, round: 1, step: 3 } },
      ]);
    });
    test('keeps the term that its guard held: an older fence is refused', () => {
      expect(node.run('fence', { SSM_Term: '1' })).toMatchObject({
        code: 1,
        last: { ok: false, code: 'OldTerm' },
      });
    });
  });

  describe('a message in Slack from before the upgrade', () => {
    const { actions, value, metadata } = sample<{
      actions: Record<string, string>;
      value: string;
      metadata: string;
    }>(release, 'slack.json');
    const bytes = (payload: unknown): Uint8Array => new TextEncoder().encode(toFormBody(payload));
    const about = { approvalId: 'a'.repeat(32), plan: 'f'.repeat(64) };
    test.each(Object.entries(actions))('can be answered: %s', (expected, action) => {
      const press = makeClickPayload({ actions: [{ type: 'button', action_id: action, value }] });
      expect(parseSlackRequest(bytes(press))).toMatchObject({
        kind: 'click',
        action: expected,
        ...about,
      });
    });
    test('has a dialog that is accepted', () => {
      const sent = makeSubmission({});
      const view = {
        ...(sent['view'] as object),
        callback_id: actions['attest'],
        private_metadata: metadata,
      };
      expect(parseSlackRequest(bytes({ ...sent, view }))).toMatchObject({
        kind: 'form',
        ...about,
        message: { channel: 'C0FAILOVERS' },
      });
    });
  });
});
