import { cookies } from 'next/headers';
import { redirect } from 'next/navigation';
import { connect } from 'reeve';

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

/** Returns the task of the chat's latest answer. Its payload has the conversation up to its question. */
export async function findTurn(chatId: string) {
  const unique = toChatKey(await requireTenant(), chatId);
  const reeve = await connect();
  return reeve.find({ handler: 'chat', unique });
}
