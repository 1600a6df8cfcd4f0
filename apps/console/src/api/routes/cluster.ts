import { sumHeldResources } from '@reeve/task-index';
import { type ApiRoute, route } from '../route.ts';
import * as responses from '../schemas/responses.ts';

export const CLUSTER_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/overview',
    may: 'read',
    operationId: 'getOverview',
    summary: 'Get cluster health, queues and current problems',
    response: responses.overview,
    run: async ({ state }) => (await state.overview.get()).value,
  }),
  route({
    method: 'GET',
    path: '/workers',
    may: 'read',
    operationId: 'listWorkers',
    summary: 'List connected workers',
    response: responses.workers,
    run: async ({ state }) => {
      const { value, ...when } = await state.caches.membership.get();
      const held = sumHeldResources(state.index.rows);
      const workers = value.workers.map((worker) => ({ ...worker, resourcesInUse: held.get(worker.workerId) }));
      return { workers, ...when };
    },
  }),
  route({
    method: 'GET',
    path: '/masters',
    may: 'read',
    operationId: 'listMasters',
    summary: 'List the primary and standby masters',
    response: responses.masters,
    run: async ({ state }) => {
      const { value, ...when } = await state.caches.membership.get();
      return { masters: value.masters, ...when };
    },
  }),
  route({
    method: 'GET',
    path: '/coordinators',
    may: 'read',
    operationId: 'listCoordinators',
    summary: 'List coordinators with their role, lag and data size',
    response: responses.coordinators,
    run: async ({ state }) => (await state.caches.coordinators.get()).value,
  }),
];
