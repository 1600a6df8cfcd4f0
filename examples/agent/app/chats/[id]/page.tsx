import type { Turn } from '../../../agent/handlers';
import { findTurn } from '../../turns';
import { Chat } from './chat';

export default async function ChatPage({ params }: { params: Promise<{ id: string }> }) {
  const { id } = await params;
  const task = await findTurn(id);
  const messages = task === undefined ? [] : (await task.payload<Turn>()).messages;
  return (
    <Chat id={id} initialMessages={messages} consoleUrl={process.env.PUBLIC_CONSOLE_URL ?? 'http://127.0.0.1:7338'} />
  );
}
