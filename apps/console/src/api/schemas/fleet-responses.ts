import * as z from 'zod';
import { count } from './response-fields.ts';

export const fleetProgress = z
  .object({
    healthy: count.describe('Healthy workers of the current revision.'),
    wanted: count,
    old: count.describe('Workers of earlier revisions that still take tasks.'),
  })
  .meta({ id: 'FleetProgress' });

export const fleetFailing = z
  .object({ failed: count, succeeded: count })
  .optional()
  .describe('Present when most tasks of the last hour have failed on the workers of the current release.');

const spec = z
  .looseObject({
    release: z.string().optional().describe('SHA-256 of the release archive.'),
    handlers: z.array(z.string()).describe('Handler modules.'),
    count,
    per: z.enum(['fleet', 'host']).describe('Whether "count" is the total or applies to each host.'),
    scale: z.looseObject({ min: count, max: count }).optional().describe('Present when the fleet autoscales.'),
    slots: count,
    queues: z.array(z.string()),
  })
  .meta({ id: 'FleetSpec', description: 'Without the "payloads" right, "env" is omitted.' });

const revision = z
  .object({
    revision: count,
    at: z.number(),
    author: z.string(),
    comment: z.string().optional(),
    isRollback: z.literal(true).optional().describe('Present if it returns to an earlier revision.'),
    skipsCheck: z.literal(true).optional().describe('Present if it was applied with --skip-check.'),
    failure: z
      .string()
      .optional()
      .describe('Why a replaced revision failed. With the "payloads" right, log lines follow.'),
    spec,
  })
  .meta({ id: 'FleetRevision' });

const worker = z
  .looseObject({
    name: z.string(),
    host: z.string(),
    revision: count,
    phase: z.enum(['starting', 'healthy', 'failing', 'stopping']),
    exits: count.describe('Number of unexpected exits.'),
    reason: z.string().optional().describe('Why the worker is not healthy, or that its agent is offline.'),
  })
  .meta({ id: 'FleetWorker' });

export const fleet = z
  .looseObject({
    name: z.string(),
    revision: count.describe('The current revision.'),
    spec,
    progress: fleetProgress,
    failing: fleetFailing,
    good: count.optional().describe('The last revision whose workers were all healthy.'),
    failed: z.object({ revision: count, reason: z.string() }).optional().describe('The last failed revision.'),
    problem: z.string().optional().describe('Why the fleet has not reached its desired state.'),
    kept: z
      .array(
        z.object({
          release: z.string(),
          revision: count,
          tasks: count,
          workers: count,
          problem: z.string().optional(),
        }),
      )
      .optional()
      .describe('The earlier releases that unfinished pinned tasks need.'),
    revisions: z.array(revision).describe('Oldest first.'),
    workers: z.array(worker),
  })
  .meta({ id: 'Fleet' });
export type FleetReport = z.infer<typeof fleet>;

export const revisedFleet = z
  .object({ name: z.string(), revision: count.describe('The current revision after the change.') })
  .meta({ id: 'RevisedFleet' });

export const fleetLog = z.object({ worker: z.string(), host: z.string(), text: z.string() }).meta({ id: 'FleetLog' });
export type FleetLog = z.infer<typeof fleetLog>;
