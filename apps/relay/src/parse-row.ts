import { isRecord, readJson } from '@reeve/base';
import type { SignalOptions, SubmitSignal, TaskRequest } from '@reeve/sdk';
import {
  buildCommonSpec,
  EMIT_OPTIONS,
  type EmitRequest,
  invalid,
  OPTION_NAMES,
  type PreparedTask,
  parseSignal,
  parseWait,
  prepareTask,
  quoteValue,
  resolveOptions,
  shortText,
  suggestOption,
  taskIdOf,
  WORK_FIELDS,
} from '@reeve/sdk-core/relaying';
import {
  classifyWork,
  isSerialKey,
  NOTICE_HANDLER,
  OUTBOX_ROW_VERSION,
  parseTraceHeaders,
  type TaskId,
  type TraceContext,
  VALUE_BYTES_MAX,
} from '@reeve/tasks';
import { BLOBS_LANE, CAPACITY_LANE, type Ordered, toEventLane, toQueueLane, toSignalsLane } from './lanes.ts';
import type { RowKey, StoredRow } from './outbox-table.ts';
import { toTaskId } from './receipts.ts';

/** A row of this size may need the blob store. */
const LARGE_BYTES = 64 * 1024;

const TASK_FIELDS: readonly string[] = [
  ...OPTION_NAMES,
  ...WORK_FIELDS.handler,
  ...WORK_FIELDS.command,
  ...['v', 'by', 'signal', 'traceparent', 'tracestate'],
];
const SIGNAL_FIELDS = ['name', 'payload', 'id', 'by'];
const EMIT_FIELDS = ['v', 'event', 'payload', ...EMIT_OPTIONS, 'by', 'traceparent', 'tracestate'];

export interface TaskRow extends RowKey, Ordered {
  /** `signal_submit`: the submit carries a signal. */
  readonly kind: 'task' | 'signal_submit';
  readonly task: PreparedTask;
}

export interface SignalRow extends RowKey, Ordered {
  readonly kind: 'signal';
  readonly target: TaskId;
  readonly name: string;
  readonly payload: unknown;
  readonly options: SignalOptions;
}

export interface EmitRow extends RowKey, Ordered {
  readonly kind: 'emit';
  /** It always has an id. */
  readonly request: EmitRequest;
  readonly by: string | undefined;
  readonly trace: TraceContext | undefined;
}

export type Row = TaskRow | SignalRow | EmitRow;

type Fields = Readonly<Record<string, unknown>>;

/** Validates a row, which any program may have written. @throws an error that says why the row is invalid */
export function parseRow(stored: StoredRow, { commands }: { readonly commands: boolean }): Row {
  const id = parseId(stored.id, 'id');
  if (stored.request === undefined)
    throw invalid(`The request has ${stored.bytes} bytes; the limit is ${VALUE_BYTES_MAX}.`);
  const json = readJson(stored.request.trim());
  if ('problem' in json) throw invalid(`The request ${json.problem}.`);
  const fields = json.value;
  if (!isRecord(fields)) throw invalid('The request must be a JSON object, such as {"v":1,"handler":"welcome"}.');
  if ((fields.v ?? OUTBOX_ROW_VERSION) !== OUTBOX_ROW_VERSION)
    throw invalid(`This relay reads version ${OUTBOX_ROW_VERSION} of the request; got ${quoteValue(fields.v)}.`);
  if ('task' in fields) return parseSignalRow(stored, id, fields);
  if ((fields.event ?? undefined) !== undefined) return parseEmitRow(stored, id, fields);
  if (!commands) refuseCommands(fields);
  return parseTaskRow(stored, id, fields);
}

function parseId(text: unknown, field: string): TaskId {
  try {
    return taskIdOf(toTaskId(String(text)));
  } catch {
    throw invalid(
      `The ${field} ${quoteValue(text)} is not a UUID of version 7, such as 0194f3a2-7c1e-7b3a-9f10-5d2c8e4b6a71.`,
    );
  }
}

/**
 * Refuses commands, and also workflows, whose steps may be commands, and notifications, which make the console call a
 * URL.
 */
function refuseCommands(fields: Fields): void {
  const isCommand = WORK_FIELDS.command.some((field) => (fields[field] ?? undefined) !== undefined);
  if (!isCommand && classifyWork(fields).kind !== 'workflow' && fields.handler !== NOTICE_HANDLER) return;
  throw invalid('This relay does not run commands or workflows.', 'To allow them, start it with --commands.');
}

function parseTaskRow(stored: StoredRow, id: TaskId, fields: Fields): TaskRow {
  const { v: _, by, signal, traceparent, tracestate, ...given } = readFields(fields, TASK_FIELDS);
  if ('handler' in given === ('argv' in given || 'shell' in given))
    throw invalid('The request needs exactly one of "handler", "argv" or "shell", "event", and "task".');
  if ((given.id ?? id) !== id) throw invalid('The "id" in the request differs from that of the row.', 'Remove it.');
  const request: Record<string, unknown> = resolveOptions(given);
  request.id = id;
  if ('shell' in given) request.argv ??= [];
  // A delay counts from the insert.
  if (typeof request.delayMs === 'number' && request.debounce === undefined && request.runAt === undefined)
    request.delayMs = Math.max(0, Math.ceil(request.delayMs - Math.max(0, stored.ageMs)));
  const task = prepareTask(request as unknown as TaskRequest, {
    by: shortText(by as string | undefined, 'by').by,
    trace: parseTrace(traceparent, tracestate),
    signal: signal === undefined ? undefined : (readSignal(signal, SIGNAL_FIELDS) as unknown as SubmitSignal),
  });
  const { keys = [], unique, queue } = task.spec;
  return {
    kind: signal === undefined ? 'task' : 'signal_submit',
    seq: stored.seq,
    id: stored.id,
    task,
    keys: [id, ...keys.filter(isSerialKey), ...(unique === undefined ? [] : [unique.hash])],
    gates: [CAPACITY_LANE, toQueueLane(queue), ...(stored.bytes > LARGE_BYTES ? [BLOBS_LANE] : [])],
  };
}

function parseSignalRow(stored: StoredRow, rowId: TaskId, fields: Fields): SignalRow {
  const { task, signal } = readFields(fields, ['v', 'task', 'signal']);
  const target = parseId(task, 'task');
  const given = readSignal(signal, [...SIGNAL_FIELDS, 'wait']);
  const { name, payload, id } = parseSignal(given.name, given.payload, given.id ?? rowId);
  return {
    kind: 'signal',
    seq: stored.seq,
    id: stored.id,
    ...{ target, name, payload },
    options: { id, ...parseWait(given.wait), ...shortText(given.by as string | undefined, 'by') },
    keys: [target],
    gates: [toSignalsLane(target), ...(stored.bytes > LARGE_BYTES ? [BLOBS_LANE] : [])],
  };
}

function parseEmitRow(stored: StoredRow, rowId: TaskId, fields: Fields): EmitRow {
  const { v: _, by, traceparent, tracestate, ...given } = readFields(fields, EMIT_FIELDS);
  const request = given as unknown as EmitRequest;
  buildCommonSpec(request);
  const lane = toEventLane(request.event);
  return {
    kind: 'emit',
    seq: stored.seq,
    id: stored.id,
    // Like the id of a task's row, it prevents a repetition for as long as the first task is stored.
    request: request.id === undefined ? { ...request, id: rowId, idFor: 0 } : request,
    by: shortText(by as string | undefined, 'by').by,
    trace: parseTrace(traceparent, tracestate),
    keys: [lane],
    gates: [CAPACITY_LANE, lane, ...(stored.bytes > LARGE_BYTES ? [BLOBS_LANE] : [])],
  };
}

function readSignal(signal: unknown, known: readonly string[]): Fields {
  if (isRecord(signal)) return readFields(signal, known);
  throw invalid(`"signal" must be an object, such as {"name":"approve"}; got ${quoteValue(signal)}.`);
}

/** Refuses unknown fields, and drops those that are null, which is how SQL omits one. */
function readFields(fields: Fields, known: readonly string[]): Record<string, unknown> {
  const read: Record<string, unknown> = {};
  for (const name in fields) {
    if (!known.includes(name)) throw invalid(`Unknown field ${quoteValue(name)}. ${suggestOption(name, known)}`.trim());
    if (fields[name] !== null || name === 'payload') read[name] = fields[name];
  }
  return read;
}

function parseTrace(traceparent: unknown, tracestate: unknown = ''): TraceContext | undefined {
  if (traceparent === undefined) return undefined;
  if (typeof traceparent === 'string' && typeof tracestate === 'string')
    return parseTraceHeaders(traceparent, tracestate);
  throw invalid('"traceparent" and "tracestate" must be strings.');
}
