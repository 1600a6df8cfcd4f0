import Fastify, { type FastifyInstance } from 'fastify';
import { type Reeve, ReeveError } from 'reeve';
import type { Handlers } from './handlers.ts';
import type { User } from './users.ts';

/** The CSV travels in the task's payload. Keep larger files in object storage, and submit their key. */
const CSV_BYTES_MAX = 100_000;

const STATUS_BY_CODE: Record<string, number> = {
  invalid_task: 400,
  invalid_argument: 400,
  task_unknown: 404,
  task_finished: 409,
};

export function createApi(reeve: Reeve, { signUp, importUsers, onboard }: Handlers): FastifyInstance {
  const api = Fastify();
  api.addContentTypeParser('text/csv', { parseAs: 'string' }, (_request, body, done) => done(null, body));

  // submit() validates the body against the handler's schema, and resolves once the task is durable.
  api.post<{ Body: User }>('/users', async (request, reply) => {
    const { taskId } = await reeve.submit(signUp, request.body);
    return reply.code(202).send({ taskId });
  });

  api.post<{ Body: string }>('/imports', { bodyLimit: CSV_BYTES_MAX }, async (request, reply) => {
    const { taskId } = await reeve.submit(importUsers, { csv: request.body });
    return reply.code(202).send({ taskId });
  });

  api.post<{ Body: User }>('/trials', async (request, reply) => {
    const { taskId } = await reeve.submit(onboard, request.body, { unique: request.body?.email });
    return reply.code(202).send({ taskId });
  });

  // The id makes a second click harmless.
  api.post<{ Params: { id: string } }>('/trials/:id/confirm', async (request, reply) => {
    await reeve.task(request.params.id).sendSignal('confirm', null, { id: 'click' });
    return reply.code(202).send({});
  });

  api.get<{ Params: { id: string } }>('/tasks/:id', async (request) => {
    const { state, progress, status } = await reeve.task(request.params.id).describe();
    return { state, progress: progress?.fraction, result: status?.result, error: status?.error?.message };
  });

  api.setErrorHandler((error, _request, reply) => {
    if (!(error instanceof ReeveError)) throw error;
    return reply.code(STATUS_BY_CODE[error.code] ?? 503).send({ code: error.code, message: error.message });
  });

  return api;
}
