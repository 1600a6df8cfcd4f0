import { findMalformedTag } from '@reeve/base/values';
import { ReeveError } from '@reeve/sdk';
import { scopedKey } from '../api/idempotency/idempotency-key.ts';
import { type ApiRoute, route, VALUE_BODY_BYTES_MAX } from '../api/route.ts';
import { rejectReservedQueue, requireAllQueues, requireQueue } from '../auth/caller.ts';
import { toChildAuthorizer } from './authorize-child.ts';
import { parsePollBody } from './poll-body.ts';
import * as schemas from './turn-schemas.ts';

/** Fits a result and a checkpoint of the maximum size. */
const TURN_BYTES_MAX = 2 * VALUE_BODY_BYTES_MAX;

const workerIdParam = (params: Readonly<Record<string, string>>) => params.id ?? '';

/** The protocol for workers in any language: register, poll, transfer large values, unregister. */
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
      // A subscriber receives the payloads of producers in any queue.
      if (Object.keys(body.subscribed ?? {}).length > 0) requireAllQueues(caller);
      for (const name in body.subscribed) rejectReservedQueue(body.defaults?.[name]?.queue ?? '');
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
    parseBody: parsePollBody,
    response: schemas.turnAnswer,
    headers: {
      'Reeve-Console': 'The `consoleId` of the last response. Any other console refuses the poll with `other_console`.',
    },
    run: ({ state, caller, params, headers, body, signal, whileWaiting }) => {
      state.turnWorkers.requireConsole(headers['reeve-console']);
      const authorizeChild = toChildAuthorizer({ state, caller });
      return state.turnWorkers.turn(workerIdParam(params), body, { signal, whileWaiting, authorizeChild });
    },
  }),
  route({
    method: 'POST',
    path: '/workers/{id}/upload',
    may: 'work',
    enforcesQueues: true,
    isTransfer: true,
    operationId: 'uploadValue',
    summary: 'Upload a large result or checkpoint',
    description: 'After `blob_store_unavailable`, repeat the request. A slow upload to the store continues meanwhile.',
    body: schemas.upload,
    bodyBytesMax: VALUE_BODY_BYTES_MAX,
    response: schemas.uploaded,
    run: ({ state, params, body }) => {
      const malformed = findMalformedTag(body.value, body.of === 'save' ? 'state' : body.of);
      if (malformed !== undefined) throw new ReeveError({ code: 'invalid_argument' }, malformed);
      return state.turnWorkers.upload(workerIdParam(params), body);
    },
  }),
  route({
    method: 'POST',
    path: '/workers/{id}/download',
    may: 'work',
    enforcesQueues: true,
    isTransfer: true,
    operationId: 'downloadValue',
    summary: 'Download a large payload or checkpoint',
    description: 'After `blob_store_unavailable`, repeat the request.',
    body: schemas.download,
    response: schemas.downloaded,
    run: async ({ state, params, body }) => ({
      value: await state.turnWorkers.download(workerIdParam(params), body.reference),
    }),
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
