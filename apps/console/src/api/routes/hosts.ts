import type { Coordination, RequestOptions } from '@reeve/client';
import { type HostDrain, isHostName } from '@reeve/fleets';
import { Fleets } from '@reeve/operations/fleets/fleets';
import type { Layout } from '@reeve/tasks';
import * as z from 'zod';
import { formatAuthor } from '../../auth/caller.ts';
import { ApiError } from '../api-error.ts';
import { changeSettings } from '../change-settings.ts';
import { excerpt } from '../excerpt.ts';
import { type ApiRoute, route } from '../route.ts';
import * as responses from '../schemas/responses.ts';

const REASON_MAX = 500;
const YEAR_MS = 366 * 24 * 3_600_000;
const DRAIN_RULE = 'must be {"reason": "new disk", "forMs": 3600000}, {} or false';

const settings = z.strictObject({
  drain: z
    .union(
      [
        z.literal(false),
        z.strictObject({
          reason: z.string().max(REASON_MAX).optional().describe('Reason shown to other operators.'),
          forMs: z.int().min(1).max(YEAR_MS).optional().describe('Resume automatically after this many milliseconds.'),
        }),
      ],
      DRAIN_RULE,
    )
    .describe('An object drains the host; false resumes it.'),
});

export const HOST_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'PATCH',
    path: '/hosts/{name}',
    may: 'operate',
    operationId: 'updateHost',
    summary: 'Drain or resume a host',
    description: 'Workers on a drained host finish their tasks and receive no new ones.',
    body: settings,
    response: responses.hostSettings,
    about: ({ params: { name }, body }) => ({ host: name, ...body }),
    run: async (context) => {
      const { caller, params, body } = context;
      const { name: host = '' } = params;
      const drain = body.drain === false ? undefined : buildDrain(body.drain, formatAuthor(caller));
      await changeSettings(context, (client, layout, request) => drainHost({ client, layout, request }, host, drain));
      return { host, drain };
    },
  }),
];

function buildDrain(
  { reason, forMs }: { reason?: string | undefined; forMs?: number | undefined },
  by: string,
): HostDrain {
  const since = Date.now();
  return { since, ...(forMs !== undefined && { until: since + forMs }), by, ...(reason && { reason }) };
}

interface CoordinatorAccess {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly request: RequestOptions;
}

/** @throws ApiError `not_found`, or `not_initialised` if no master supports draining */
async function drainHost(
  { client, layout, request }: CoordinatorAccess,
  host: string,
  drain: HostDrain | undefined,
): Promise<void> {
  const fleets = new Fleets(client, layout.root);
  const isKnown = (await fleets.listHosts(request)).some((known) => known.host === host);
  if (!isHostName(host) || (!isKnown && drain !== undefined)) {
    const advice = 'GET /api/v1/workers lists the hosts.';
    throw new ApiError({ code: 'not_found', advice }, `No worker runs on host "${excerpt(host)}".`);
  }
  await fleets.drain([host], drain);
}
