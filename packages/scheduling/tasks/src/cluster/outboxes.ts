import { tryParseJson } from '@reeve/base';
import * as z from 'zod';
import type { Layout } from '../records/layout.ts';

/** The `v` of a row's request. */
export const OUTBOX_ROW_VERSION = 1;

/** A running relay reports at least this often. */
export const OUTBOX_REPORT_MS = 5_000;

/** A relay that keeps failing has written a newer report by then. */
const FAILURE_CURRENT_MS = 60_000;

/** Pairs an outbox with one table, whose owner row holds the same two ids. The znode's version is the relay's epoch. */
export interface OutboxRecord {
  readonly outboxId: string;
  /** Absent until a relay has reached the table. */
  readonly tableId?: string | undefined;
}

/** What a relay has last seen in its table. Times are on its clock. */
export interface OutboxReport {
  readonly at: number;
  /** The rows that are yet to be submitted, including the held ones. */
  readonly waiting: number;
  readonly held: number;
  readonly invalid: number;
  /** When the oldest waiting row was inserted. */
  readonly oldestAt?: number | undefined;
  readonly lateAfterMs: number;
  /** Why the first held row waits. */
  readonly heldError?: string | undefined;
  /** Why the first invalid row was refused. */
  readonly invalidError?: string | undefined;
}

export interface OutboxFailure {
  readonly relay: string;
  readonly at: number;
  readonly message: string;
}

export interface OutboxState {
  readonly name: string;
  /** The elected relay. */
  readonly relay?: string | undefined;
  readonly report?: OutboxReport | undefined;
  /** Present until a relay works again. */
  readonly failure?: OutboxFailure | undefined;
}

export interface OutboxProblem {
  readonly code: 'outbox_no_relay' | 'outbox_failing' | 'outbox_late' | 'outbox_invalid_rows';
  readonly message: string;
  readonly advice: string;
}

/** The znodes of one outbox. */
export function toOutboxPaths(layout: Layout, name: string) {
  const record = `${layout.outboxes}/${name}`;
  const toPath = (child: string) => `${record}/${child}`;
  return {
    record,
    lease: toPath('relay'),
    report: toPath('report'),
    failure: toPath('failure'),
    receipts: toPath('receipts'),
  };
}

function buildSchemas() {
  const [text, number, time] = [z.string(), z.number(), z.number().min(0).max(8e15)];
  return {
    record: z.object({ outboxId: text, tableId: text.optional() }),
    report: z.object({
      ...{ at: time, waiting: number, held: number, invalid: number, lateAfterMs: number },
      ...{ oldestAt: time.optional(), heldError: text.optional(), invalidError: text.optional() },
    }),
    failure: z.object({ relay: text, at: time, message: text }),
  };
}

let schemas: ReturnType<typeof buildSchemas> | undefined;

interface OutboxZnodes {
  readonly record: OutboxRecord;
  readonly report: OutboxReport;
  readonly failure: OutboxFailure;
}

export function encodeOutboxZnode(value: OutboxZnodes[keyof OutboxZnodes]): Buffer {
  return Buffer.from(JSON.stringify({ v: 1, ...value }));
}

/** Returns undefined for an empty or invalid znode. */
export function decodeOutboxZnode<Kind extends keyof OutboxZnodes>(
  kind: Kind,
  data: Buffer | null | undefined,
): OutboxZnodes[Kind] | undefined {
  schemas ??= buildSchemas();
  return schemas[kind].safeParse(tryParseJson(data ?? null)).data as OutboxZnodes[Kind] | undefined;
}

/** Whether a row that was committed before `time` may not have been submitted yet. */
export function mayHoldRowFrom({ report }: OutboxState, time: number): boolean {
  return report === undefined || (report.oldestAt ?? report.at) <= time;
}

/** Returns the report, unless no relay keeps it up to date. A failing relay that can count gives it the time of its failure. */
export function findCurrentReport(state: OutboxState, now: number): OutboxReport | undefined {
  const { report, failure } = state;
  const problem = findRelayProblem(state, now)?.code;
  return problem === undefined || (problem === 'outbox_failing' && failure?.at === report?.at) ? report : undefined;
}

export function listOutboxProblems(state: OutboxState, now: number): readonly OutboxProblem[] {
  const late = findLateProblem({ ...state, report: findCurrentReport(state, now) });
  return [findRelayProblem(state, now) ?? [], late ?? [], findInvalidProblem(state) ?? []].flat();
}

function findRelayProblem({ name, relay, failure }: OutboxState, now: number): OutboxProblem | undefined {
  if (failure !== undefined && (relay !== undefined || now - failure.at < FAILURE_CURRENT_MS)) {
    const message = `The relay ${failure.relay} of outbox ${name} is failing: ${failure.message}`;
    const advice = 'Fix the cause. The relay retries by itself, and no row is lost.';
    return { code: 'outbox_failing', message, advice };
  }
  if (relay !== undefined) return undefined;
  const advice = `Start one with "reeve outbox run ${name}". If the outbox is no longer used, run "reeve outbox forget ${name}".`;
  return { code: 'outbox_no_relay', message: `Outbox ${name} has no relay: its rows are not being submitted`, advice };
}

function findLateProblem({ name, report }: OutboxState): OutboxProblem | undefined {
  if (report?.oldestAt === undefined || report.at - report.oldestAt <= report.lateAfterMs) return undefined;
  const seconds = Math.round((report.at - report.oldestAt) / 1_000);
  const message = `Outbox ${name} has ${countRows(report.waiting, 'waiting')}, and the oldest is ${seconds} s old`;
  const advice =
    report.heldError === undefined
      ? 'The relay is working through a backlog, or a transaction stayed open for that long.'
      : `The first of ${countRows(report.held, 'held')} waits for this reason: ${report.heldError}`;
  return { code: 'outbox_late', message, advice };
}

function findInvalidProblem({ name, report }: OutboxState): OutboxProblem | undefined {
  if (report === undefined || report.invalid === 0) return undefined;
  const first = report.invalidError === undefined ? '' : `. First error: ${report.invalidError}`;
  const advice = 'List them with "reeve outbox list", and then use "reeve outbox retry" or "reeve outbox discard".';
  const message = `Outbox ${name} has ${countRows(report.invalid, 'invalid')}${first}`;
  return { code: 'outbox_invalid_rows', message, advice };
}

function countRows(count: number, kind: string): string {
  return `${count} ${kind} ${count === 1 ? 'row' : 'rows'}`;
}
