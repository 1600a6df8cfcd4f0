'use client';

import { useChat } from '@ai-sdk/react';
import { ReeveChatTransport } from 'reeve/ai';
import type { ChatMessage } from '../../../agent/tools';
import { resume, retry, send } from '../../actions';

interface ChatProps {
  readonly id: string;
  readonly initialMessages: ChatMessage[];
  readonly consoleUrl: string;
}

const REFUND_STATES: Readonly<Record<string, string>> = {
  'approval-requested': 'needs your approval',
  'output-available': 'done',
  'output-denied': 'rejected',
};

export function Chat({ id, initialMessages, consoleUrl }: ChatProps) {
  const transport = new ReeveChatTransport<ChatMessage>({ console: consoleUrl, send, resume, retry });
  const chat = transport.attach(useChat({ id, messages: initialMessages, transport, resume: true }));
  const isBusy = chat.status === 'submitted' || chat.status === 'streaming';

  function renderPart(part: ChatMessage['parts'][number], index: number) {
    if (part.type === 'text') return <p key={index}>{part.text}</p>;
    if (part.type !== 'tool-refund') return null;
    const approval = part.state === 'approval-requested' ? part.approval : undefined;
    return (
      <p key={index} className="tool">
        <span>
          Refund of order {part.input?.order}: {part.errorText ?? REFUND_STATES[part.state] ?? 'pending'}
        </span>
        {approval &&
          [true, false].map((approved) => (
            <button
              key={`${approved}`}
              type="button"
              onClick={() => chat.addToolApprovalResponse({ id: approval.id, approved })}
            >
              {approved ? 'Approve' : 'Reject'}
            </button>
          ))}
      </p>
    );
  }

  return (
    <>
      {chat.messages.map((message) => (
        <article key={message.id} className={message.role}>
          {message.parts.map(renderPart)}
        </article>
      ))}
      {chat.error && (
        <p role="alert">
          {chat.error.message}{' '}
          <button type="button" onClick={() => chat.regenerate()}>
            Try again
          </button>
        </p>
      )}
      <form action={(form) => void chat.sendMessage({ text: String(form.get('text')) })}>
        <input name="text" aria-label="Question" defaultValue="Refund orders 4711 and 4712" maxLength={500} required />
        <button type="submit" disabled={isBusy}>
          Ask
        </button>
        <button type="button" disabled={!isBusy} onClick={chat.stop}>
          Stop
        </button>
      </form>
    </>
  );
}
