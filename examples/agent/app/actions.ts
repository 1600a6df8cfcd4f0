'use server';

import { validateUIMessages } from 'ai';
import { cookies } from 'next/headers';
import { redirect } from 'next/navigation';
import { connect, ReeveError } from 'reeve';
import type { ChatLookup, ChatRequest, ResumedChat } from 'reeve/ai';
import { chat, type Turn } from '../agent/handlers';
import type { ChatMessage } from '../agent/tools';
import { findTurn, requireTenant, toChatKey } from './turns';

const GRANT = { streams: ['chat'], signals: ['approve', 'reject'], cancel: true };

export async function signIn(form: FormData): Promise<void> {
  (await cookies()).set('tenant', String(form.get('tenant')), { httpOnly: true, sameSite: 'lax' });
  redirect(`/chats/${crypto.randomUUID()}`);
}

export async function send({ chatId, expectLatest, ...request }: ChatRequest): Promise<string> {
  const tenant = await requireTenant();
  const messages = await validateUIMessages<ChatMessage>({ messages: request.messages });
  const reeve = await connect();
  // biome-ignore lint/suspicious/noThenProperty: it is an option of `unique`.
  const unique = { key: toChatKey(tenant, chatId), then: 'refuse', latestOnly: true, expectLatest } as const;
  const task = await reeve.submit(chat, { tenant, messages }, { unique });
  return task.createToken({ ...GRANT, by: tenant });
}

/** Regenerating a failed answer continues its task, which repeats no finished refund. Returns nothing for an outdated answer. */
export async function retry({ chatId, taskId }: ChatLookup): Promise<string | undefined> {
  const task = await findTurn(chatId);
  if (task === undefined || task.taskId !== taskId) return undefined;
  try {
    if ((await task.describe()).state === 'failed') await task.retry();
  } catch (error) {
    // Another tab has asked a question since the lookup.
    if (error instanceof ReeveError && error.code === 'key_taken') return undefined;
    throw error;
  }
  return task.createToken({ ...GRANT, by: await requireTenant() });
}

export async function resume({ chatId }: ChatLookup): Promise<ResumedChat<ChatMessage> | undefined> {
  const task = await findTurn(chatId);
  if (task === undefined) return undefined;
  const { tenant, messages } = await task.payload<Turn>();
  return { token: await task.createToken({ ...GRANT, by: tenant }), messages };
}
