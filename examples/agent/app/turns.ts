import { cookies } from 'next/headers';
import { redirect } from 'next/navigation';
import { connect, type TaskHandle } from 'reeve';
import type { Turn } from '../agent/handlers';

const TENANT = /^[a-z0-9-]{1,30}$/;

/** A cookie stands in for your application's login. */
export async function requireTenant(): Promise<string> {
  const tenant = (await cookies()).get('tenant')?.value ?? '';
  return TENANT.test(tenant) ? tenant : redirect('/');
}

/** The key includes the tenant, so that no tenant finds the chats of another. */
export function toChatKey(tenant: string, chatId: string): string {
  return `${tenant}/${chatId}`;
}

/** Returns the task of the chat's latest answer. */
export async function findTurn(chatId: string) {
  const unique = toChatKey(await requireTenant(), chatId);
  const reeve = await connect();
  return reeve.find({ handler: 'chat', unique });
}

/** A turn's payload has the conversation up to its question. */
export async function readMessages(task: Pick<TaskHandle, 'describe'>): Promise<Turn['messages']> {
  const { work } = (await task.describe()).spec;
  return work.kind === 'handler' ? (work.payload as Turn).messages : [];
}
