import type { Turn } from '../../../agent/handlers';
import { findTurn } from '../../turns';
import { Chat } from './chat';

export default async function ChatPage({ params }: { params: Promise<{ id: string }> }) {
  const { id } = await params;
  // The latest task has the conversation up to its question, and the transport resumes its answer.
  const work = (await (await findTurn(id))?.describe())?.spec.work;
  const messages = work?.kind === 'handler' ? (work.payload as Turn).messages : [];
  return (
    <Chat id={id} initialMessages={messages} consoleUrl={process.env.PUBLIC_CONSOLE_URL ?? 'http://127.0.0.1:7338'} />
  );
}
