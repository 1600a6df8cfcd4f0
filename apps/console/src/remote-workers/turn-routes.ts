import { scopedKey } from '../api/idempotency/idempotency-key.ts';
import { type ApiRoute, route, VALUE_BODY_BYTES_MAX } from '../api/route.ts';
import { rejectReservedQueue, requireQueue } from '../auth/caller.ts';
import * as schemas from './turn-schemas.ts';

/** Fits 50 results of the maximum size. */
const TURN_BYTES_MAX = 2 * VALUE_BODY_BYTES_MAX;

const workerIdParam = (params: Readonly<Record<string, string>>) => params.id ?? '';

/** The protocol for workers in any language: register, poll, unregister. */
export const TURN_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'POST',
    path: '/workers',
    may: 'work',
    enforcesQueues: true,
    operationId: 'registerWorker',
    summary: 'Register an HTTP worker',
    description: 'The worker receives tasks from its first poll on.',
    body: schemas.registration,
    response: schemas.registered,
    status: 201,
    headers: {
      'Idempotency-Key': 'Within the first lease, repeating the request to the same console returns the same worker.',
    },
    run: async (context) => {
      const { state, caller, body } = context;
      for (const queue of body.queues) {
        rejectReservedQueue(queue);
        requireQueue(caller, queue);
      }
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
    summary: 'Poll for tasks and report results',
    description:
      'Renews the lease. The request lists running and finished tasks, and the response lists tasks to start and to stop.',
    body: schemas.turnRequest,
    bodyBytesMax: TURN_BYTES_MAX,
    response: schemas.turnAnswer,
    run: ({ state, params, body, ...patience }) => state.turnWorkers.turn(workerIdParam(params), body, patience),
  }),
  route({
    method: 'DELETE',
    path: '/workers/{id}',
    may: 'work',
    enforcesQueues: true,
    operationId: 'unregisterWorker',
    summary: 'Unregister a worker',
    description: 'Its unfinished tasks are reassigned immediately.',
    body: schemas.leaving,
    response: schemas.left,
    run: async ({ state, params, body }) => {
      await state.turnWorkers.leave(workerIdParam(params), body.lease);
      return { workerId: workerIdParam(params) };
    },
  }),
];
