import { Chat } from '@ai-sdk/react';
import type { UIMessage } from 'ai';
import { ReeveChatTransport, type ReeveChatTransportOptions, type ResumedChat } from '../../src/ai.ts';
import { CONSOLE, type FakeConsole, toToken } from './fake-console.ts';

/** Stands in for `useChat()`, which has the same members. */
export function openChat(
  server: FakeConsole,
  options: Partial<ReeveChatTransportOptions> = {},
  messages: UIMessage[] = [],
) {
  const { send = async () => toToken(1) } = options;
  /** The chat's latest task. One that a test resumes was there before the page. */
  let latest: ResumedChat | undefined;
  const transport = new ReeveChatTransport({
    console: CONSOLE,
    fetch: server.fetch,
    resume: async () =>
      latest ?? (chat.status === 'submitted' && chat.messages.length > 0 ? undefined : { token: toToken(1), messages }),
    ...options,
    send: async (request) => {
      latest = { token: await send(request), messages: request.messages };
      return latest.token;
    },
  });
  const errors: Error[] = [];
  const chat: Chat<UIMessage> = new Chat({ id: 'chat', transport, messages, onError: (error) => errors.push(error) });
  const { id, stop, resumeStream, addToolApprovalResponse, sendMessage, regenerate, clearError } = chat;
  const setMessages = (update: (messages: UIMessage[]) => UIMessage[]) => {
    chat.messages = update(chat.messages);
  };
  const members = { id, stop, resumeStream, addToolApprovalResponse, sendMessage, regenerate, clearError, setMessages };
  const render = () => transport.attach({ ...members, error: chat.error });
  const attached = render();
  const describe = (part: UIMessage['parts'][number]) =>
    'toolCallId' in part ? part.state : 'text' in part ? part.text : [];
  return {
    chat,
    attached,
    render,
    errors,
    show: () => chat.messages.map(({ parts }) => parts.flatMap(describe).join('|')).join(' / '),
  };
}
