import { scopedKey } from '../api/idempotency/idempotency-key.ts';
import { type ApiRoute, route } from '../api/route.ts';
import { requireQueue } from '../auth/caller.ts';
import * as schemas from './turn-schemas.ts';

/** Fifty results of the greatest length, and some words. */
const TURN_BYTES_MAX = 16 * 1024 * 1024;

const idOf = (params: Readonly<Record<string, string>>) => params.id ?? '';

/** Workers in any language: they come, take turns, and leave. */
export const TURN_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'POST',
    path: '/workers',
    may: 'work',
    enforcesQueues: true,
    operationId: 'registerWorker',
    summary: 'Registers a worker that speaks HTTP; it is given tasks from its first turn on',
    body: schemas.registration,
    response: schemas.registered,
    status: 201,
    headers: {
      'Idempotency-Key': 'Within the first lease, repeating the request to the same console returns the same worker.',
    },
    run: async (context) => {
      const { state, caller, body } = context;
      for (const queue of body.queues) requireQueue(caller, queue);
      const register = () => state.turnWorkers.register(body);
      const key = scopedKey(context);
      if (key === undefined) return register();
      return state.registrations.get(JSON.stringify([key, body]), register, body.leaseMs);
    },
  }),
  route({
    method: 'POST',
    path: '/workers/{id}/turn',
    may: 'work',
    enforcesQueues: true,
    operationId: 'pollWorker',
    summary: 'A turn of a worker: says what it has and what has ended, and is told what to run and what to end',
    body: schemas.turnRequest,
    bodyBytesMax: TURN_BYTES_MAX,
    response: schemas.turnAnswer,
    run: ({ state, params, body, ...patience }) => state.turnWorkers.turn(idOf(params), body, patience),
  }),
  route({
    method: 'DELETE',
    path: '/workers/{id}',
    may: 'work',
    enforcesQueues: true,
    operationId: 'unregisterWorker',
    summary: 'A worker leaves: what it has goes to others at once',
    body: schemas.leaving,
    response: schemas.left,
    run: async ({ state, params, body }) => {
      await state.turnWorkers.leave(idOf(params), body.lease);
      return { workerId: idOf(params) };
    },
  }),
];
