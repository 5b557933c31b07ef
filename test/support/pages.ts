/** What a pager makes of the topic's messages. The attributes are those of core/approvals/notice.ts. */

export interface TopicMessage {
  readonly subject: string;
  readonly message: string;
  readonly attributes: Readonly<Record<string, string | undefined>>;
}

const pagingKinds = ['waiting', 'trouble', 'ended'];

/** Whether it wakes an operator. */
export const isPage = ({ attributes }: TopicMessage): boolean => {
  const { kind = '', severity = 'critical', over, update } = attributes;
  return (
    pagingKinds.includes(kind) && severity === 'critical' && over !== 'true' && update !== 'true'
  );
};

/** The notices that have woken an operator, and that Baton has not resolved since. */
export const listOpenPages = <T extends TopicMessage>(published: readonly T[]): T[] => {
  const open = new Map<string, T>();
  for (const notice of published) {
    const { page, over } = notice.attributes;
    const key = page ?? notice.subject;
    if (over === 'true') open.delete(key);
    else if (isPage(notice)) open.set(key, notice);
  }
  return [...open.values()];
};
