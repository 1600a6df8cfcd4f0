import { latestOf } from '@reeve/fleets';
import { fleetSpecFor } from '../../auth/redaction.ts';
import { type ApiRoute, route } from '../route.ts';
import * as answers from '../schemas/responses.ts';

export const OTHER_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/overview',
    may: 'read',
    operationId: 'getOverview',
    summary: 'Get cluster health, queues and current problems',
    answer: answers.overview,
    run: async ({ state }) => (await state.overview.get()).value,
  }),
  route({
    method: 'GET',
    path: '/workers',
    may: 'read',
    operationId: 'listWorkers',
    summary: 'List connected workers',
    answer: answers.workers,
    run: async ({ state }) => {
      const { value, ...when } = await state.looks.surroundings.get();
      return { workers: value.workers, ...when };
    },
  }),
  route({
    method: 'GET',
    path: '/masters',
    may: 'read',
    operationId: 'listMasters',
    summary: 'List the primary and standby masters',
    answer: answers.masters,
    run: async ({ state }) => {
      const { value, ...when } = await state.looks.surroundings.get();
      return { masters: value.masters, ...when };
    },
  }),
  route({
    method: 'GET',
    path: '/coordinators',
    may: 'read',
    operationId: 'listCoordinators',
    summary: 'List coordinators with their role, lag and data size',
    answer: answers.coordinators,
    run: async ({ state }) => (await state.looks.coordinators.get()).value,
  }),
  route({
    method: 'GET',
    path: '/fleets',
    may: 'read',
    operationId: 'listFleets',
    summary: 'List fleets and their hosts',
    answer: answers.fleets,
    run: async ({ state, caller }) => {
      const { fleets, hosts } = (await state.looks.fleets.get()).value;
      return {
        fleets: fleets.map((fleet) => {
          const { revision, at, spec } = latestOf(fleet.record);
          return { name: fleet.name, revision, at, spec: fleetSpecFor(caller, spec), ...fleet.state };
        }),
        hosts,
      };
    },
  }),
];
