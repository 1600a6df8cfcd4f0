import type { Coordination, RequestOptions } from '@reeve/client';
import { FleetStore, type HostDrain, isHostName } from '@reeve/fleets';
import { ReeveError } from '@reeve/sdk';
import { getSession, MembershipReader } from '@reeve/sdk/following';
import type { Layout } from '@reeve/tasks';
import * as z from 'zod';
import * as answers from './answers.ts';
import { ApiError } from './api-error.ts';
import { authorOf } from './caller.ts';
import { type ApiRoute, route } from './route.ts';

const REASON_MAX = 500;
const YEAR_MS = 366 * 24 * 3_600_000;
/** How often a drain is written that somebody else has changed at the same moment. */
const TRIES = 3;
const DRAIN_RULE = 'must be {"reason": "new disk", "forMs": 3600000}, {} or false';

const settings = z.strictObject({
  drain: z
    .union(
      [
        z.literal(false),
        z.strictObject({
          reason: z.string().max(REASON_MAX).optional(),
          forMs: z.int().min(1).max(YEAR_MS).optional(),
        }),
      ],
      DRAIN_RULE,
    )
    .meta({ description: 'an object drains it, until "false" lets it go on or "forMs" are over' }),
});

/** The machines on which workers run. */
export const HOST_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'PATCH',
    path: '/hosts/{name}',
    may: 'operate',
    summary: 'Drains a host: its workers finish what they have, and are given nothing new. Or lets it go on',
    body: settings,
    answer: answers.hostSettings,
    about: ({ params: { name }, body }) => ({ host: name, ...body }),
    run: async ({ state, caller, params: { name: host = '' }, body: { drain: asked }, signal }) => {
      const drain = asked === false ? undefined : drainFrom(asked, authorOf(caller));
      const { link, layout } = getSession(state.reeve);
      await link.run((client, request) => drainHost({ client, layout, request }, host, drain), { signal });
      state.looks.surroundings.expire();
      state.looks.fleets.expire();
      state.overview.expire();
      return { host, ...(drain && { drain }) };
    },
  }),
];

function drainFrom(
  { reason, forMs }: { reason?: string | undefined; forMs?: number | undefined },
  by: string,
): HostDrain {
  const since = Date.now();
  return { since, ...(forMs !== undefined && { until: since + forMs }), by, ...(reason && { reason }) };
}

interface Place {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly request: RequestOptions;
}

/** @throws ApiError `not_found`, and `not_initialised` where no master knows of drained hosts */
async function drainHost(
  { client, layout, request }: Place,
  host: string,
  drain: HostDrain | undefined,
): Promise<void> {
  const store = new FleetStore(client, layout.root);
  const [hosts, workers] = await Promise.all([store.hosts(), new MembershipReader(client, layout, request).workers()]);
  const isKnown = hosts.some((known) => known.host === host) || workers.some(({ record }) => record?.host === host);
  if (!isHostName(host) || (!isKnown && drain !== undefined)) {
    const advice = 'GET /workers says where workers run.';
    throw new ApiError({ code: 'not_found', advice }, `no worker runs on a host ${host}`);
  }
  for (let tries = 1; tries <= TRIES; tries += 1) {
    const written = await store.drain([host], drain);
    if (written === 'written') return;
    if (written !== 'changed_meanwhile') break;
  }
  const advice = 'Try again when a master of this release runs: "reeve masters" shows them.';
  throw new ReeveError({ code: 'not_initialised', advice }, 'no master here knows of drained hosts');
}
