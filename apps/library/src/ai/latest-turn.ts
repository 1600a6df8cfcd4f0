import type { UIMessage } from 'ai';
import type { ChatTurn } from './chat-turn.ts';

/** The chat's latest task, and the messages that its answer follows. */
export interface LatestTurn {
  readonly turn: ChatTurn;
  readonly messages: UIMessage[];
}

/**
 * Returns the conversation of the latest task, its answer, and the questions that the user has asked while the page was loading.
 *
 * @param cached the ids of the messages with which the page began to load
 */
export function rebaseMessages(
  page: readonly UIMessage[],
  { turn: { taskId }, messages }: LatestTurn,
  cached: ReadonlySet<string>,
): UIMessage[] {
  const answer = page.find(({ id }) => id === taskId) ?? { id: taskId, role: 'assistant', parts: [] };
  const stored = new Set(messages.map(({ id }) => id));
  return [...messages, answer, ...page.filter(({ id, role }) => role === 'user' && !cached.has(id) && !stored.has(id))];
}

/** Whether `current` has a question that `seen` lacks, or has with another text. */
export function hasUnseenQuestion(current: readonly UIMessage[], seen: readonly UIMessage[]): boolean {
  const describe = (messages: readonly UIMessage[]) =>
    messages.flatMap(({ id, role, parts }) =>
      role === 'user' ? [id, ...parts.map((part) => (part.type === 'text' ? part.text : ''))].join('\n') : [],
    );
  const known = new Set(describe(seen));
  return describe(current).some((question) => !known.has(question));
}
