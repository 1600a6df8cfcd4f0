/* Decides whether a response has real values or masks. Every route that shows a value of a task goes through here. */

import { ignoreCodes } from '@reeve/base';
import type { FollowedEvent, ScheduleReport, TaskReport } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { decryptRecord, type Keys } from '@reeve/sdk-core/encryption';
import type { TaskSpec } from '@reeve/tasks';
import { containsMask, MASK } from '@reeve/tasks';
import * as z from 'zod';
import { type ApiError, invalidArgument, notAllowed } from '../api/api-error.ts';
import { toRevision } from '../api/revision.ts';
import type { RequestContext } from '../api/route.ts';
import { flagParameter } from '../api/schemas/request-fields.ts';
import type { Actor } from '../audit/audit.ts';
import { describeCaller, hasRight } from '../auth/caller.ts';
import { hideForeignTexts } from '../auth/foreign-errors.ts';
import { redactSchedule, redactTask } from '../auth/redaction.ts';
import { findMasks, type Marked, maskView, type ReadContext } from './open-masker.ts';
import { TaskMasker } from './task-masker.ts';

/** The query parameter of the routes that can reveal. */
export const maskedField = {
  masked: flagParameter.describe('Mask sensitive values, even with the "reveal" right.'),
  view: z
    .string()
    .max(64)
    .optional()
    .describe('Requests with the same value share one reveal in the audit log, for up to an hour.'),
};

export type ViewContext = RequestContext<
  { readonly masked?: boolean | undefined; readonly view?: string | undefined },
  unknown
>;

export function wantsRealValues({ caller, query }: ViewContext, queue: string): boolean {
  return query.masked !== true && hasRight(caller, 'reveal', queue) && hasRight(caller, 'payloads', queue);
}

type RevealContext = Pick<ViewContext, 'state' | 'call'> & {
  readonly caller: Actor;
  readonly query?: ViewContext['query'];
};

export function auditReveal({ state, caller, call, query }: RevealContext, of: 'task' | 'schedule', id: string) {
  const note = { caller, action: `${of}.reveal`, object: `${of}:${id}`, call } as const;
  return query?.view === undefined ? state.audit.note(note) : state.audit.noteOnce(query.view, note);
}

/** Returns a function that records the reveal of a stream at its first call. */
export function auditRevealOnce(context: RevealContext, taskId: string): () => Promise<void> {
  let auditing: Promise<void> | undefined;
  return () => {
    auditing ??= auditReveal(context, 'task', taskId);
    return auditing;
  };
}

interface ViewOptions<View> {
  readonly real: View;
  readonly mask: (masker: TaskMasker) => View;
}

/** Returns the masked form of a view of the task, or audits that the caller gets the real one. */
export async function showView<View extends object>(
  context: ViewContext,
  report: TaskReport,
  { real, mask }: ViewOptions<View>,
): Promise<Marked<View>> {
  const keys = await findRevealedKeys(context, report.spec);
  const decrypted = keys === undefined ? real : await decryptRecord(keys, real, 'keep');
  const masked = await maskView(context, report, mask);
  if (masked === undefined && decrypted === real) return describeForPage(context, report.spec, real);
  if (masked !== undefined && !wantsRealValues(context, report.spec.queue)) return { ...masked, masked: true };
  await auditReveal(context, 'task', report.taskId);
  return decrypted === real ? describeForPage(context, report.spec, real) : decrypted;
}

type KeyedSpec = Pick<TaskSpec, 'queue' | 'encryptionKeyId'>;

/** Returns the console's keys if the task is encrypted, and they include its key. */
export async function findKeys(
  { state }: Pick<ViewContext, 'state'>,
  { encryptionKeyId }: KeyedSpec,
): Promise<Keys | undefined> {
  const { keyring } = getSession(state.reeve).connection;
  if (encryptionKeyId === undefined || keyring === undefined) return undefined;
  const cipher = await keyring.get(encryptionKeyId).catch(ignoreCodes('encryption_key_missing'));
  return cipher && keyring.pin(cipher);
}

/** Like `findKeys`, for a caller that may see the plaintext. Any other gets the ciphertext, for which it may have the key. */
export async function findRevealedKeys(context: ViewContext, spec: KeyedSpec): Promise<Keys | undefined> {
  return spec.encryptionKeyId !== undefined && wantsRealValues(context, spec.queue)
    ? findKeys(context, spec)
    : undefined;
}

/** Whether the caller only displays texts, so that the name of a key serves it better than ciphertext. */
export function isPage({ query }: ViewContext): boolean {
  return query.masked === true || query.view !== undefined;
}

/** The mark tells a page that there is something to reveal. */
async function describeForPage<View extends object>(
  context: ViewContext,
  spec: KeyedSpec,
  view: View,
): Promise<Marked<View>> {
  if (spec.encryptionKeyId === undefined || !isPage(context)) return view;
  const described = await decryptRecord(undefined, view, 'keep');
  return (await findKeys(context, spec)) === undefined ? described : { ...described, masked: true };
}

/** Returns a task as the caller may see it. */
export async function showTask(context: ViewContext, found: TaskReport): Promise<object> {
  const report = await hideForeignTexts(context, found);
  const shown = await showView(context, report, { real: report, mask: (masker) => masker.maskReport(report) });
  return redactTask(context.caller, shown);
}

/** Returns schedules as the caller may see them. It never reveals. */
export async function showSchedules(
  context: Pick<ViewContext, 'state' | 'caller'>,
  reports: readonly ScheduleReport[],
): Promise<readonly object[]> {
  const masked = await maskSchedules(context, reports);
  return reports.map((report, at) => ({
    ...redactSchedule(context.caller, masked[at] as ScheduleReport),
    revision: toRevision(context.state, 'schedule', report),
  }));
}

export async function showSchedule(context: ViewContext, report: ScheduleReport): Promise<object> {
  await context.state.sensitive.current();
  const [masked = report] = await maskSchedules(context, [report]);
  const keys = await findRevealedKeys(context, report.task);
  if (keys === undefined && (masked === report || !wantsRealValues(context, report.task.queue)))
    return redactSchedule(context.caller, await describeForPage(context, report.task, masked));
  await auditReveal(context, 'schedule', report.name);
  return redactSchedule(context.caller, keys === undefined ? report : await decryptRecord(keys, report, 'keep'));
}

export async function maskSchedules(
  { state }: { readonly state: Pick<ReadContext['state'], 'sensitive'> },
  reports: readonly ScheduleReport[],
): Promise<readonly Marked<ScheduleReport>[]> {
  const handlers = await state.sensitive.lastKnown();
  return reports.map((report) => {
    const masks = handlers.findMasks(report.task);
    if (masks === undefined) return report;
    const masker = new TaskMasker(masks);
    const masked = masker.maskSchedule(report);
    return masker.changes === 0 ? report : { ...masked, masked: true };
  });
}

/** Decrypts the events of a task, after `audit`. Without keys, it passes them on. */
export async function* revealEvents(
  batches: AsyncIterable<readonly FollowedEvent[]>,
  keys: Keys | undefined,
  audit: () => Promise<void>,
): AsyncGenerator<readonly FollowedEvent[], void> {
  for await (const batch of batches) {
    const decrypted = keys === undefined ? batch : await decryptRecord(keys, batch, 'keep');
    if (decrypted !== batch) await audit();
    yield decrypted;
  }
}

interface EventOptions extends Pick<ReadContext, 'state'>, Pick<TaskReport, 'spec'> {
  /** Chooses the form of an event that has a sensitive value. */
  readonly choose: (masked: Marked<FollowedEvent>, real: FollowedEvent) => FollowedEvent | Promise<FollowedEvent>;
}

/** Masks the events of a task. Paths that are declared meanwhile apply from the next batch. */
export async function* maskEvents(
  batches: AsyncIterable<readonly FollowedEvent[]>,
  { state, spec, choose }: EventOptions,
): AsyncGenerator<readonly FollowedEvent[], void> {
  for await (const batch of batches) {
    const masks = await findMasks({ state }, { spec }).catch(() => null);
    // End the stream if the paths cannot be read. The reader reconnects after any end.
    if (masks === null) return;
    if (masks === undefined) {
      yield batch;
      continue;
    }
    const events: FollowedEvent[] = [];
    for (const event of batch) {
      const masker = new TaskMasker(masks);
      const masked = masker.maskEvent(event);
      events.push(masker.changes === 0 ? event : await choose({ ...masked, masked: true }, event));
    }
    yield events;
  }
}

/** The error for a caller that may not see a value, and would mistake a mask for the real one. */
export function maskedError({ caller }: Pick<ViewContext, 'caller'>, what: string, taskId: string): ApiError {
  const advice = 'Use the "reveal" right, or add masked=true to the query to get it with masks.';
  const message = `The ${what} of task ${taskId} has sensitive values. ${describeCaller(caller)} lacks the "reveal" right.`;
  return notAllowed(message, advice);
}

/** @throws ApiError `invalid_argument` for a value that was copied from a masked view */
export function rejectMask(payload: unknown): void {
  if (!containsMask(payload)) return;
  const advice = 'Enter the real value, or retry the original task, which still has it.';
  throw invalidArgument(`The payload contains ${MASK} in place of a value.`, advice);
}
