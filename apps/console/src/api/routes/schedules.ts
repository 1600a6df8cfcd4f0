import type { ScheduleReport, ScheduleRequest, TaskRequest } from '@reeve/sdk';
import { findSubmitOnlyOption, listOptions } from '@reeve/sdk-core/options/task-options';
import * as z from 'zod';
import { summarizeSubmission } from '../../audit/audit-request.ts';
import { maskedField, showSchedule, showSchedules } from '../../sensitive/reveal.ts';
import { readShared, SHARED_HEADER } from '../freshness.ts';
import { KEY_HEADER, runOnce } from '../idempotency/idempotency-key.ts';
import { requireRevision, revisionField, toRevision } from '../revision.ts';
import { type ApiRoute, type RequestContext, route } from '../route.ts';
import { countParameter } from '../schemas/request-fields.ts';
import * as responses from '../schemas/responses.ts';
import { taskRequest } from '../schemas/task-request.ts';
import { authorizeSubmit } from '../tasks/authorize-submit.ts';

const scheduleName = (params: Readonly<Record<string, string>>) => params.name ?? '';

/** Covers more than a year of daily runs. */
const TICKS_MAX = 1_000;

const ms = z.int().min(0);
const duration = z.union([z.string(), ms]);
const texts = z.union([z.string(), z.array(z.string())]);
const moment = z.union([z.string(), ms]);

/** Mirrors the SDK's `ScheduleRequest`. The SDK validates the values. */
const fields = {
  cron: texts.exactOptional().meta({ description: 'One or more cron expressions.', examples: ['30 2 * * *'] }),
  every: duration.exactOptional().describe('Interval between runs, such as "10m", as an alternative to "cron".'),
  everyMs: ms.exactOptional().describe('"every" in milliseconds.'),
  phase: duration.exactOptional().describe('Offset of the runs within the "every" interval.'),
  phaseMs: ms.exactOptional().describe('"phase" in milliseconds.'),
  timeZone: z.string().exactOptional().describe('IANA time zone for "cron", such as Europe/Berlin. Default: UTC.'),
  spread: duration.exactOptional().describe('Window within which runs are delayed to spread the load.'),
  spreadMs: ms.exactOptional().describe('"spread" in milliseconds.'),
  from: moment.exactOptional().describe('No runs before this time.'),
  until: moment.exactOptional().describe('No runs at or after this time.'),
  except: texts.exactOptional().describe('Dates on which runs are skipped, such as 2030-12-25.'),
  times: z.int().exactOptional().describe('Maximum number of runs.'),
  overlap: z
    .enum(['skip', 'wait', 'replace', 'allow'])
    .exactOptional()
    .describe('What to do when the previous run has not finished.'),
  missed: z.enum(['latest', 'all']).exactOptional().describe('Which missed runs to submit after an outage.'),
  late: duration.exactOptional().describe('Skip a run that is later than this.'),
  lateMs: ms.exactOptional().describe('"late" in milliseconds.'),
  pauseAfterFailures: z.int().exactOptional().describe('Pause the schedule after this many consecutive failures.'),
  task: taskRequest,
} satisfies Readonly<Record<keyof ScheduleRequest, z.ZodType>>;

const isSchedulable = ({ task }: { readonly task: object }): boolean => findSubmitOnlyOption(task) === undefined;
const schedule = z
  .strictObject({ ...fields, revision: revisionField('schedule') })
  .refine(isSchedulable, {
    path: ['task'],
    error: `a scheduled task cannot set any of ${listOptions('submit').join(', ')}`,
  })
  .meta({ id: 'ScheduleRequest' });

const backfillRequest = z
  .strictObject({
    from: moment.meta({
      description: 'Start of the range. A time without an offset is in the time zone of the schedule.',
      examples: ['2026-01-01'],
    }),
    until: moment.meta({ description: 'End of the range, exclusive.', examples: ['2026-01-08'] }),
    parallel: z
      .int()
      .exactOptional()
      .describe(
        'Maximum number of concurrent backfill tasks, up to 100. Default: 1, or unlimited with overlap "allow".',
      ),
    rerun: z
      .enum(['failed', 'all'])
      .exactOptional()
      .describe('Also repeat finished runs: those that did not succeed, or all.'),
    dryRun: z.boolean().exactOptional().describe('Count the runs without submitting them.'),
  })
  .meta({ id: 'BackfillRequest' });

async function reread(context: RequestContext) {
  const { state, params, signal } = context;
  return (await showSchedules(context, [await state.reeve.schedules.get(scheduleName(params), { signal })]))[0];
}

/** Answers a change with the changed schedule, and makes the next list of this console show it. */
async function showChanged(context: RequestContext, report: ScheduleReport) {
  context.state.caches.schedules.expire();
  return (await showSchedules(context, [report]))[0];
}

export const SCHEDULE_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/schedules',
    may: 'read',
    operationId: 'listSchedules',
    summary: 'List schedules with their next and recent runs',
    response: responses.schedules,
    run: async ({ state, caller }) => {
      const { value } = await state.caches.schedules.get();
      return { schedules: await showSchedules({ state, caller }, value) };
    },
  }),
  route({
    method: 'GET',
    path: '/schedules/{name}',
    may: 'read',
    operationId: 'getSchedule',
    summary: 'Get a schedule',
    response: responses.schedule,
    query: z.strictObject(maskedField),
    run: async (context) => {
      const { state, params, signal } = context;
      const report = await state.reeve.schedules.get(scheduleName(params), { signal });
      return { ...(await showSchedule(context, report)), revision: toRevision(state, 'schedule', report) };
    },
  }),
  route({
    method: 'GET',
    path: '/schedules/{name}/next',
    may: 'read',
    operationId: 'getNextRuns',
    summary: 'List the next run times of a schedule',
    description: 'The list is empty while the schedule is paused.',
    query: z.strictObject({
      count: countParameter(TICKS_MAX).default(10).describe('Number of run times to return.'),
    }),
    response: responses.nextTicks,
    headers: SHARED_HEADER,
    run: async (context) => {
      const [name, { count }] = [scheduleName(context.params), context.query];
      const next = await readShared(context, `next ${count} runs of ${name}`, (options) =>
        context.state.reeve.schedules.next(name, { count, ...options }),
      );
      return { name, next };
    },
  }),
  route({
    method: 'POST',
    path: '/schedules/{name}/run',
    may: 'operate',
    operationId: 'runSchedule',
    summary: 'Run a schedule now',
    body: z.strictObject({}),
    response: responses.submitted,
    headers: KEY_HEADER,
    run: async (context) => {
      const { state, params, signal } = context;
      const task = await runOnce(context, (id) =>
        state.reeve.schedules.run(scheduleName(params), { signal, ...(id && { id }) }),
      );
      state.caches.schedules.expire();
      return task;
    },
  }),
  route({
    method: 'POST',
    path: '/schedules/{name}/backfill',
    may: 'operate',
    operationId: 'backfillSchedule',
    summary: 'Submit the past runs of a schedule',
    description:
      'Skips runs that succeeded, are unfinished or were backfilled before, so it is idempotent without "rerun".',
    body: backfillRequest,
    response: responses.backfill,
    about: ({ params: { name }, body: { dryRun, ...rest } }) =>
      dryRun === true ? undefined : { schedule: name, ...rest },
    run: async ({ state, params, body: { dryRun, ...rest }, signal }) => {
      const mode = dryRun === true ? 'dry' : 'submit';
      const ticks = await state.reeve.schedules.backfill(scheduleName(params), { ...rest, mode, signal });
      if (mode === 'submit') state.caches.schedules.expire();
      const submitted = ticks.filter(({ skipped }) => skipped === undefined);
      const skipped = ticks.length - submitted.length;
      const repeated = submitted.filter(({ repeats, mayRepeat }) => repeats !== undefined || mayRepeat).length;
      const [first, last] = [submitted[0], submitted.at(-1)];
      return {
        name: scheduleName(params),
        tasks: submitted.length,
        ...(skipped > 0 && { skipped }),
        ...(repeated > 0 && { repeated }),
        ...(first && last && { firstAt: first.at, lastAt: last.at }),
      };
    },
  }),
  route({
    method: 'POST',
    path: '/schedules/{name}/pause',
    may: 'operate',
    operationId: 'pauseSchedule',
    summary: 'Pause a schedule',
    body: z.strictObject({ reason: z.string().optional().describe('Reason shown to other operators.') }),
    response: responses.schedule,
    reread,
    run: async (context) => {
      const { state, params, body, signal } = context;
      const report = await state.reeve.schedules.pause(scheduleName(params), {
        signal,
        ...(body.reason && { reason: body.reason }),
      });
      return showChanged(context, report);
    },
  }),
  route({
    method: 'POST',
    path: '/schedules/{name}/resume',
    may: 'operate',
    operationId: 'resumeSchedule',
    summary: 'Resume a schedule',
    body: z.strictObject({
      missed: z.literal('submit').optional().describe('Submit the runs missed during the pause.'),
    }),
    response: responses.schedule,
    reread,
    run: async (context) => {
      const { state, params, body, signal } = context;
      const report = await state.reeve.schedules.resume(scheduleName(params), { signal, missed: body.missed });
      return showChanged(context, report);
    },
  }),
  route({
    method: 'PUT',
    path: '/schedules/{name}',
    may: 'operate',
    operationId: 'putSchedule',
    summary: 'Create or replace a schedule',
    description: 'Also requires the rights needed to submit the task.',
    body: schedule,
    response: responses.schedule,
    reread,
    about: ({ params: { name }, body: { task } }) => ({ schedule: name, ...summarizeSubmission(task as TaskRequest) }),
    run: async (context) => {
      const { state, caller, params, signal } = context;
      const { revision, ...body } = context.body;
      await authorizeSubmit(context, body.task as TaskRequest);
      const report = await state.reeve.schedules.put(scheduleName(params), body as ScheduleRequest, {
        signal,
        by: caller.person ?? caller.name,
        check:
          revision === undefined
            ? undefined
            : (current) => requireRevision('schedule', revision, current && toRevision(state, 'schedule', current)),
      });
      return showChanged(context, report);
    },
  }),
  route({
    method: 'DELETE',
    path: '/schedules/{name}',
    may: 'operate',
    operationId: 'deleteSchedule',
    summary: 'Delete a schedule',
    description: 'Tasks that the schedule has submitted are kept.',
    response: responses.deleted,
    run: async ({ state, params, signal }) => {
      await state.reeve.schedules.delete(scheduleName(params), { signal });
      state.caches.schedules.expire();
      return { name: scheduleName(params), done: 'deleted' };
    },
  }),
];
