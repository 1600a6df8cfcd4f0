import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '@reeve/base';
import { timeoutSignal } from '@reeve/base/timers';
import {
  type FleetRecord,
  type FleetRevision,
  findRevision,
  latestRevision,
  listFleetWorkers,
  rolloutProgress,
  withScale,
} from '@reeve/fleets';
import { type Fleet, Fleets } from '@reeve/operations/fleets/fleets';
import { getSession } from '@reeve/sdk/following';
import { FleetStore, fetchFromHost, type StoredFleet, type StoredHost } from '@reeve/task-store/fleets';
import * as z from 'zod';
import { type Caller, formatAuthor } from '../../auth/caller.ts';
import { redactFleetLogs, redactFleetSpec } from '../../auth/redaction.ts';
import { bindStore } from '../../bind-store.ts';
import { countWorkerOutcomes, findFailing, type WorkerOutcomes } from '../../overview/fleet-failures.ts';
import { ApiError } from '../api-error.ts';
import { excerpt } from '../excerpt.ts';
import { readShared, SHARED_HEADER } from '../freshness.ts';
import { requireRevision } from '../revision.ts';
import { type ApiRoute, type RequestContext, route } from '../route.ts';
import * as responses from '../schemas/fleet-responses.ts';
import { countParameter } from '../schemas/request-fields.ts';
import { fleets as fleetList } from '../schemas/responses.ts';

const WORKERS_MAX = 99_999;
const COMMENT_MAX = 500;
const LINES_MAX = 1_000;
const LOG_TIMEOUT_MS = 5_000;

const workerCount = z.int().min(0).max(WORKERS_MAX);
const comment = z.string().max(COMMENT_MAX).optional().describe('Comment on the new revision.');

const revision = z
  .int()
  .optional()
  .describe('Change the fleet only if this is its current revision. Otherwise the request fails with `fleet_changed`.');

const scaleRequest = z.strictObject({
  workers: z
    .union(
      [
        workerCount,
        z
          .strictObject({ min: workerCount, max: workerCount })
          .refine(({ min, max }) => min <= max, 'must not have a minimum above its maximum'),
      ],
      `must be a number from 0 to ${WORKERS_MAX}, or a range such as {"min": 2, "max": 20}`,
    )
    .meta({ description: 'A fixed number of workers, or a range for autoscaling by backlog.', examples: [4] }),
  comment,
  revision,
});

const logQuery = z.strictObject({
  worker: z.string().min(1).describe('Name of the worker.'),
  lines: countParameter(LINES_MAX).default(200).describe('Number of lines from the end.'),
});

export const FLEET_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/fleets',
    may: 'read',
    operationId: 'listFleets',
    summary: 'List fleets and their hosts',
    response: fleetList,
    run: async (context) => {
      const { state, caller } = context;
      const outcomes = await readOutcomes(context);
      const { fleets, hosts } = (await state.caches.fleets.get()).value;
      const summaries = fleets.map((fleet) => summarizeFleet(caller, { fleet, hosts }, outcomes));
      return redactFleetLogs(caller, { fleets: summaries, hosts });
    },
  }),
  route({
    method: 'GET',
    path: '/fleets/{name}',
    may: 'read',
    operationId: 'getFleet',
    summary: 'Get a fleet with its revisions, workers and rollout progress',
    response: responses.fleet,
    run: async (context) => {
      const { caller } = context;
      const { fleet, hosts } = await findFleet(context);
      return redactFleetLogs(caller, {
        ...summarizeFleet(caller, { fleet, hosts }, await readOutcomes(context)),
        revisions: fleet.record.revisions.map((one) => ({ ...one, spec: redactFleetSpec(caller, one.spec) })),
        workers: listFleetWorkers(fleet.name, hosts),
      });
    },
  }),
  route({
    method: 'GET',
    path: '/fleets/{name}/logs',
    may: 'payloads',
    operationId: 'getFleetLogs',
    summary: 'Read the last log lines of a worker in a fleet',
    query: logQuery,
    headers: SHARED_HEADER,
    response: responses.fleetLog,
    run: (context) =>
      readShared(context, `fleet log ${JSON.stringify([context.params, context.query])}`, () => readLog(context)),
  }),
  route({
    method: 'POST',
    path: '/fleets/{name}/scale',
    may: 'operate',
    operationId: 'scaleFleet',
    summary: 'Set the number of workers in a fleet',
    description: 'Adds a revision, unless the fleet already has this size.',
    body: scaleRequest,
    response: responses.revisedFleet,
    about: ({ params: { name }, body }) => ({ fleet: name, ...body }),
    run: (context) =>
      revise(context, (record) => ({ spec: withScale(latestRevision(record).spec, context.body.workers) })),
  }),
  route({
    method: 'POST',
    path: '/fleets/{name}/rollback',
    may: 'operate',
    operationId: 'rollBackFleet',
    summary: 'Roll a fleet back to an earlier revision',
    description: 'Adds a revision with the spec of the earlier one, unless the fleet already has that spec.',
    body: z.strictObject({
      to: z
        .int()
        .min(1)
        .meta({ description: 'Revision to restore.', examples: [1] }),
      comment,
      revision,
    }),
    response: responses.revisedFleet,
    about: ({ params: { name }, body }) => ({ fleet: name, ...body }),
    run: (context) =>
      revise(context, (record) => {
        const found = findRevision(record, context.body.to);
        if (found !== undefined) return { spec: found.spec, isRollback: true };
        const advice = `Available revisions: ${record.revisions.map(({ revision }) => revision).join(', ')}.`;
        throw new ApiError({ code: 'not_found', advice }, `Revision ${context.body.to} not found.`);
      }),
  }),
];

function readOutcomes(context: RequestContext): Promise<WorkerOutcomes> {
  return readShared(context, 'worker outcomes', async () => countWorkerOutcomes(context.state.index, Date.now()));
}

function summarizeFleet(
  caller: Caller,
  { fleet, hosts }: { readonly fleet: StoredFleet; readonly hosts: readonly StoredHost[] },
  outcomes: WorkerOutcomes,
): object {
  const { revision, at, spec } = latestRevision(fleet.record);
  const progress = rolloutProgress(fleet, hosts, Date.now());
  const names = listFleetWorkers(fleet.name, hosts)
    .filter((one) => findRevision(fleet.record, one.revision)?.spec.release === spec.release)
    .map(({ name }) => name);
  const failing = findFailing(outcomes, names);
  return {
    name: fleet.name,
    revision,
    at,
    spec: redactFleetSpec(caller, spec),
    progress,
    ...(failing && { failing }),
    ...fleet.state,
  };
}

/** @throws ApiError `not_found` */
async function findFleet({ state, params: { name = '' } }: RequestContext) {
  const { fleets, hosts } = (await state.caches.fleets.get()).value;
  const fleet = fleets.find((one) => one.name === name);
  if (fleet === undefined) throw fleetNotFound(name);
  return { fleet, hosts };
}

function fleetNotFound(name: string): ApiError {
  const advice = 'GET /api/v1/fleets lists the fleets.';
  return new ApiError({ code: 'not_found', advice }, `Fleet "${excerpt(name)}" not found.`);
}

/** Appends a revision with the changed spec. An unchanged spec is not written, which makes a repeat harmless. */
async function revise(
  {
    state,
    caller,
    params: { name = '' },
    body,
    signal,
  }: RequestContext<unknown, Omit<z.infer<typeof scaleRequest>, 'workers'>>,
  change: (record: FleetRecord) => Pick<FleetRevision, 'spec' | 'isRollback'>,
): Promise<z.infer<typeof responses.revisedFleet>> {
  let current = 0;
  const plan = (fleet: Fleet | undefined) => {
    if (fleet === undefined) throw fleetNotFound(name);
    const [latest, changed] = [latestRevision(fleet.record), change(fleet.record)];
    current = latest.revision;
    if (isDeepStrictEqual(changed.spec, latest.spec)) return undefined;
    requireRevision('fleet', body.revision, current);
    return { ...changed, author: formatAuthor(caller), ...(body.comment && { comment: body.comment }) };
  };
  const added = await bindStore(state.reeve, Fleets, { signal })((fleets) => fleets.revise(name, plan));
  state.caches.fleets.expire();
  return { name, revision: added ?? current };
}

/** Fetches the log from the agent on the worker's host. @throws ApiError `not_found` or `worker_gone` */
async function readLog(context: RequestContext<z.infer<typeof logQuery>, undefined>): Promise<responses.FleetLog> {
  const { worker, lines } = context.query;
  const { fleet, hosts } = await findFleet(context);
  const agent = hosts
    .flatMap((host) => host.agent ?? [])
    .find(({ workers }) => workers.some((one) => one.fleet === fleet.name && one.name === worker));
  if (agent === undefined) {
    const advice = `GET /api/v1/fleets/${fleet.name} lists its workers.`;
    throw new ApiError({ code: 'not_found', advice }, `Fleet ${fleet.name} has no worker "${excerpt(worker)}".`);
  }
  const token = await bindStore(context.state.reeve, FleetStore)((store) => store.token());
  const unavailable = (reason: string) =>
    new ApiError(
      { code: 'worker_gone', advice: `Check that the console can reach the agent at ${agent.address}.` },
      `Cannot read the log from host ${agent.host}: ${reason}.`,
    );
  const fail = (error: unknown) => Promise.reject(unavailable(messageOf(error)));
  const response = await fetchFromHost(`${agent.address}/logs/${encodeURIComponent(worker)}?lines=${lines}`, {
    token: token ?? '',
    tls: getSession(context.state.reeve).connection.tls,
    signal: timeoutSignal(LOG_TIMEOUT_MS),
  }).catch(fail);
  const text = await response.text().catch(fail);
  if (!response.ok) throw unavailable(`status ${response.status}`);
  return { worker, host: agent.host, text };
}
