import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { pipeline, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { connect } from 'reeve';
import { chat } from './handlers.js';

const PAGE = readFileSync(new URL('index.html', import.meta.url));
const QUESTION_BYTES_MAX = 2_000;
const STATUSES = { invalid_task: 404, task_unknown: 404, wait_closed: 409 };

const reeve = await connect();

async function route(request) {
  // A cookie stands in for your application's login.
  const user = /\bchat-user=([\w-]{36})/.exec(request.headers.cookie ?? '')?.[1] ?? randomUUID();
  const [, collection, id, action] = request.url.split('?')[0].split('/');
  const isPost = request.method === 'POST';
  if (collection === '') {
    const cookie = `chat-user=${user}; HttpOnly; SameSite=Lax`;
    return new Response(PAGE, { headers: { 'content-type': 'text/html; charset=utf-8', 'set-cookie': cookie } });
  }
  if (collection !== 'chats') return refuse(404);
  if (isPost && id === undefined) {
    if (!(Number(request.headers['content-length']) <= QUESTION_BYTES_MAX)) return refuse(413);
    const { taskId } = await reeve.submit(chat, { question: await text(request) }, { tags: { user } });
    return Response.json({ taskId });
  }

  const task = reeve.task(id);
  if ((await task.describe()).spec.tags?.user !== user) return refuse(404);
  if (action === 'events') return task.streamResponse(request);
  if (isPost && (action === 'approve' || action === 'reject'))
    return Response.json(await task.sendSignal(action, undefined, { wait: 'decision' }));
  return refuse(404);
}

function refuse(status) {
  return new Response(null, { status });
}

const server = createServer(async (request, reply) => {
  const response = await route(request).catch((error) => {
    if (!(error.code in STATUSES)) process.stderr.write(`${error.stack}\n`);
    return refuse(STATUSES[error.code] ?? 500);
  });
  reply.writeHead(response.status, Object.fromEntries(response.headers));
  if (response.body === null || reply.destroyed) reply.end();
  else pipeline(Readable.fromWeb(response.body), reply, () => {});
});
server.listen(Number(process.env.PORT ?? 3000), '127.0.0.1', () => {
  process.stdout.write(`Open http://127.0.0.1:${server.address().port}/\n`);
});
