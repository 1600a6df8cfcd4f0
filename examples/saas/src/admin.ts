import { createHash, timingSafeEqual } from 'node:crypto';
import type { FastifyInstance } from 'fastify';
import type { Reeve } from 'reeve';

type OfQueue = { Params: { queue: string } };

const hash = (text: string) => createHash('sha256').update(text).digest();

/** Routes for the support team, on the application's own connection to Reeve. */
export async function adminRoutes(admin: FastifyInstance, { reeve, token }: { reeve: Reeve; token: string }) {
  admin.addHook('onRequest', async (request, reply) => {
    const isAdmin = timingSafeEqual(hash(request.headers.authorization ?? ''), hash(`Bearer ${token}`));
    if (!isAdmin) await reply.code(401).send({ code: 'unauthorized', message: 'Send ADMIN_TOKEN as a bearer token.' });
  });

  admin.get('/queues', () => reeve.queues.list());

  for (const action of ['pause', 'resume'] as const) {
    admin.post<OfQueue>(`/queues/:queue/${action}`, async ({ params: { queue } }) => {
      await reeve.queues[action](queue, { by: 'support' });
      return reeve.queues.get(queue);
    });
  }

  admin.post<OfQueue>('/queues/:queue/retry', ({ params: { queue } }) =>
    reeve.tasks.retry({ queue, finishedSince: '1d' }, { by: 'support' }),
  );

  admin.get('/trials', async () => ({
    unconfirmed: await reeve.tasks.count({ handler: 'onboard', awaitingSignal: 'confirm' }),
  }));

  // The address is the trial's deduplication key, so the application stores no task id.
  admin.post<{ Params: { email: string } }>('/trials/:email/confirm', async ({ params: { email } }, reply) => {
    const trial = await reeve.find({ handler: 'onboard', unique: email });
    if (trial === undefined) return reply.callNotFound();
    await trial.sendSignal('confirm', null, { id: 'support', by: 'support' });
    return reply.code(202).send({ taskId: trial.taskId });
  });
}
