import * as z from 'zod';

/** Slack's identifiers, and the format of a Slack approver. */

export const slackTeam = z.string().regex(/^T[A-Z0-9]{2,20}$/);
export const slackUser = z.string().regex(/^[UW][A-Z0-9]{2,20}$/);
export const slackChannel = z.string().regex(/^[CDG][A-Z0-9]{2,20}$/);
/** Identifies a message within its channel. */
export const slackTs = z.string().regex(/^\d{1,12}\.\d{1,9}$/);
/** Allows opening one dialog. */
export const slackTrigger = z.string().regex(/^[\w.-]{1,200}$/);
export const slackMessageRef = z.strictObject({ channel: slackChannel, ts: slackTs });
export type SlackMessageRef = z.infer<typeof slackMessageRef>;

const approverPattern = /^slack\/(T[A-Z0-9]{2,20}\/[UW][A-Z0-9]{2,20})\/[\w+=,.@-]{2,64}$/;

/**
 * Extracts `TEAM/USER` from an approver of the form `slack/TEAM/USER/NAME`. NAME is the approver's
 * session name in IAM.
 */
export const parseSlackUser = (approver: string): string | undefined =>
  approverPattern.exec(approver)?.[1];

/**
 * Returns the whole approver entry of a Slack user. It includes their IAM name, so an approver with
 * both identities counts once.
 */
export const findSlackApprover = (
  approvers: readonly string[],
  sender: { readonly team: string; readonly user: string },
): string | undefined =>
  approvers.find((approver) => parseSlackUser(approver) === `${sender.team}/${sender.user}`);
