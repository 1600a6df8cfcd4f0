import { CodedError, describeOtherProtocol, isNestedDeeper, isRecord, jsonProblem, PROTOCOL } from '@reeve/base';
import type { Stat, Znode } from '@reeve/client';
import { compile, type ZodError, type ZodType } from 'zod';
import type { UniqueRecord } from '../deduplication/unique-key.ts';
import type { DefaultsChange } from '../lifecycle/declared-options.ts';
import { isWorkflow } from '../lifecycle/workflow-handler.ts';
import { isQueueName } from '../names/queue-name.ts';
import { findEntryBlob, withInput } from './blobs.ts';
import { toRecordLines, VALUE_PATHS } from './record-lines.ts';
import { optionalSpecFields, schemas } from './schemas.ts';
import {
  type Assignment,
  type BlobReference,
  PRIORITY_MAX,
  type PrimaryRecord,
  type RecordName,
  type Records,
  type RetryPolicy,
  SPEC_DEFAULTS,
  type TaskSpec,
  type TaskStatus,
  type Work,
  type WorkerRecord,
} from './task.ts';

export { RECORD_BYTES_MAX } from './task.ts';

/** The version of a record, unless its encoder says otherwise. */
export const PAYLOAD_VERSION = 1;

const SPEC_VERSION = 4;

const VERSIONS_MAX: { readonly [Name in RecordName]?: number } = {
  spec: SPEC_VERSION,
  status: 2,
  checkpoint: 2,
  step: 2,
  signal: 2,
};

/**
 * The maximum nesting depth when reading. New records are limited to less, but stored ones may be deeper.
 * Encoding a much deeper record would overflow the stack.
 */
const LEVELS_READ_MAX = 3_000;

/** `dropValues` keeps this many characters of a shell command. */
const SHELL_START_MAX = 1_024;

export interface RecordFacts {
  /**
   * `record_invalid`: malformed. `record_newer`: written by a later release. `record_refused`: its ACL denies the read.
   * `protocol_mismatch`: it registers a process with another protocol number.
   */
  readonly code: 'record_invalid' | 'record_newer' | 'record_refused' | 'protocol_mismatch';
  readonly record: RecordName;
  /** The problem and its location in the record. */
  readonly issue: string;
}

/** A znode holds a record that cannot be read. */
export class RecordError extends CodedError<RecordFacts> {
  constructor(facts: RecordFacts) {
    super(facts, `Cannot read the ${facts.record} record: ${facts.issue}`);
  }
}

/** Encodes a spec, omitting fields that have their default value. */
export function encodeSpec(spec: TaskSpec): Buffer {
  const { work, queue, priority, notBefore, timeoutMs, retry, explicit, repeat, submittedAt } = spec;
  const { keys, unique, on, memoryMb, tags, schedule, parent, retryOf, by, notify, trace, moved, position } = spec;
  return toSpecBytes({
    v: SPEC_VERSION,
    work,
    queue: queue === SPEC_DEFAULTS.queue ? undefined : queue,
    priority: priority === 0 ? undefined : priority,
    notBefore: notBefore === 0 ? undefined : notBefore,
    isAbsolute: notBefore === 0 ? undefined : spec.isAbsolute,
    timeoutMs: timeoutMs === 0 ? undefined : timeoutMs,
    retry: isDefaultPolicy(retry) ? undefined : retry,
    explicit,
    repeat: repeat === SPEC_DEFAULTS.repeat ? undefined : repeat,
    handlerOnce: spec.handlerOnce,
    defaultsWrite: spec.defaultsWrite,
    pinnedTo: spec.pinnedTo,
    pinWrite: spec.pinWrite,
    restarted: spec.restarted,
    keys,
    keepOrder: spec.keepOrder,
    cost: spec.cost,
    unique,
    on,
    memoryMb,
    needs: spec.needs,
    startWithinMs: spec.startWithinMs,
    deadlineMs: spec.deadlineMs,
    retainMs: spec.retainMs,
    inheritsRetain: spec.inheritsRetain,
    shard: spec.shard,
    fairnessKey: spec.fairnessKey,
    tags,
    sensitive: spec.sensitive,
    encryptionKeyId: spec.encryptionKeyId,
    encryptionKeyCheck: spec.encryptionKeyCheck,
    schedule,
    event: spec.event,
    parent,
    ancestors: spec.ancestors,
    childKey: spec.childKey,
    attached: spec.attached,
    cleanUp: spec.cleanUp,
    retryOf,
    by,
    notify,
    trace,
    moved,
    position,
    submittedAt,
  } satisfies Unchecked<TaskSpec> & { readonly v: number });
}

function toSpecBytes(record: Raw): Buffer {
  const { work } = record;
  return toRecordLines(record, isRecord(work) && isWorkflow({ work }) ? VALUE_PATHS.workflow : VALUE_PATHS.handler);
}

/** A backoff without retries is stored, because the handler's defaults may add retries. */
function isDefaultPolicy({ attemptsMax, backoffMs, backoffMaxMs }: RetryPolicy): boolean {
  const { retry } = SPEC_DEFAULTS;
  return attemptsMax === 1 && backoffMs === retry.backoffMs && backoffMaxMs === retry.backoffMaxMs;
}

/** Decodes a spec. Like all decoders here, it throws a `RecordError`. */
export function decodeSpec(data: Buffer | null): TaskSpec {
  return toSpec(open('spec', data));
}

function toSpec(raw: Raw): TaskSpec {
  const spec = plainSpec(raw, SPEC_DEFAULTS) ?? validate('spec', withDefaults(raw));
  return spec.handlerOnce === undefined ? spec : { ...spec, repeat: 'once', retry: { ...spec.retry, attemptsMax: 1 } };
}

function withDefaults(raw: Raw): Raw {
  for (const [name, value] of Object.entries(SPEC_DEFAULTS)) raw[name] ??= value;
  return raw;
}

/**
 * A change to a task: a new queue, the removal of its delay, its pin, a restart, or the `once` of its handler. That leaves the stored
 * `repeat` alone, because a client compares it when it repeats the submit.
 */
export type SpecChange =
  | { readonly queue: string }
  | { readonly notBefore: 0 }
  | ({ readonly pinnedTo: string | undefined } & Required<Pick<TaskSpec, 'pinWrite'>>)
  | ({ readonly pinnedTo: undefined } & Required<Pick<TaskSpec, 'restarted'>>)
  | (DefaultsChange & Pick<TaskSpec, 'position'> & Required<Pick<TaskSpec, 'defaultsWrite'>>)
  | Required<Pick<TaskSpec, 'handlerOnce'>>;

/** Applies a change to an encoded spec, preserving its version and fields from later releases. */
export function changedSpec(data: Buffer | null, change: SpecChange): Buffer {
  const { moved, ...raw } = open('spec', data);
  const name = findExplicitOption(change);
  const explicit = name && { explicit: [...new Set([...(Array.isArray(raw.explicit) ? raw.explicit : []), name])] };
  return toSpecBytes({ ...raw, ...change, ...explicit, moved: (isCount(moved) ? moved : 0) + 1 });
}

/** Returns the option that a change sets to its built-in default, so that the handler's default does not undo the change. */
function findExplicitOption(change: SpecChange): string | undefined {
  if ('queue' in change && change.queue === SPEC_DEFAULTS.queue) return 'queue';
  return 'notBefore' in change && change.notBefore === 0 ? 'delayMs' : undefined;
}

/**
 * Removes the result from an encoded status, or the payload or arguments from an encoded spec. The definition of a workflow
 * and references to blobs stay. Returns undefined for any other data.
 */
export function dropValues(data: Buffer): Buffer | undefined {
  try {
    const raw = open('spec', data) as Raw & { readonly v: number };
    if ('outcome' in raw) return toBytes({ ...raw, result: undefined });
    return 'work' in raw ? toBytes({ ...raw, work: dropInput(toSpec({ ...raw }).work) }) : undefined;
  } catch (error) {
    if (error instanceof RecordError) return undefined;
    throw error;
  }
}

function dropInput(work: Work): Work {
  if (work.kind === 'handler') return withInput(work, null, work.payloadBlob);
  const { argv, shell } = work;
  return {
    kind: 'command',
    argv: argv.slice(0, 1),
    ...(shell !== undefined && { shell: shell.slice(0, SHELL_START_MAX) }),
  };
}

/** Returns the first problem that a reader would find in a spec, or `undefined` if it is valid. */
export function validateSpec(spec: TaskSpec): string | undefined {
  if (plainSpec(spec as TaskSpec & Raw, {}) !== undefined) return undefined;
  const { error } = schemas.spec.safeParse(spec);
  return error && formatIssue(error);
}

/** Encodes an assignment. Embedding the task's znode saves the worker a read. Its data is copied, so it must be a valid spec. */
export function encodeAssignment(assignment: Assignment, task?: Znode): Buffer {
  if (task === undefined) return encode(assignment);
  const { czxid, ctime, version } = task.stat;
  const fields = JSON.stringify({ v: PAYLOAD_VERSION, ...assignment }).slice(1, -1);
  return Buffer.from(`{${fields},"task":{"czxid":${czxid},"ctime":${ctime},"version":${version},"spec":${task.data}}}`);
}

const GRANTED_START = Buffer.from(
  `{"v":${PAYLOAD_VERSION},"attempt":1,"workersLost":0,"repeat":"repeatable","isGranted":true,"task":{"czxid":0,"ctime":0,"version":0,"spec":`,
);
const GRANTED_END = Buffer.from('}}');

/** Encodes the assignment that a submit creates with its task. The task's `czxid` and `ctime` are those of the assignment. */
export function encodeGrantedAssignment(spec: Buffer): Buffer {
  return Buffer.concat([GRANTED_START, spec, GRANTED_END]);
}

/** An assignment and its embedded spec, with the stat fields of the spec's znode. */
export interface CarriedTask extends Pick<Stat, 'czxid' | 'ctime' | 'version'> {
  readonly assignment: Assignment;
  readonly spec: TaskSpec;
}

/** Returns undefined unless the assignment embeds its spec. */
export function decodeCarriedTask(data: Buffer | null): CarriedTask | undefined {
  const raw = open('assignment', data);
  const task = raw.task as Unchecked<CarriedTask> | undefined;
  if (typeof task !== 'object' || task === null || typeof task.spec !== 'object' || task.spec === null) return;
  const { czxid, ctime, version, spec } = task;
  if (!isCount(czxid) || !isCount(ctime) || !isCount(version)) return;
  return { czxid, ctime, version, spec: toSpec(spec as Raw), assignment: toAssignment(raw) };
}

export function decodeAssignment(data: Buffer | null): Assignment {
  return toAssignment(open('assignment', data));
}

function toAssignment(raw: Raw): Assignment {
  return plainAssignment(raw) ?? validate('assignment', raw);
}

export function encodeStatus(status: TaskStatus): Buffer {
  return toRecordLines(withVersion(status, status.resultBlob), VALUE_PATHS.status);
}

export function decodeStatus(data: Buffer | null): TaskStatus {
  return validate('status', open('status', data));
}

/** Removes the backoff from an encoded retry record, preserving fields from later releases. */
export function dueRetry(data: Buffer | null): Buffer {
  const { v: _, ...raw } = open('retry', data);
  return encode({ ...raw, notBefore: 0 });
}

export function encodeWorker(record: WorkerRecord): Buffer {
  return toBytes({ v: PROTOCOL, ...record });
}

export function decodeWorker(data: Buffer | null): WorkerRecord {
  return validate('worker', openProcess('worker', data));
}

export function encodeUnique(record: UniqueRecord): Buffer {
  return encode(record);
}

export function decodeUnique(data: Buffer | null): UniqueRecord {
  const raw = open('unique', data);
  // A stored key may have the end of its throttle only by the submitters' clocks.
  if (raw.storedUntil === undefined && raw.takenUntil !== undefined) raw.storedUntil = raw.takenUntil;
  return validate('unique', raw);
}

export function encodePrimary(record: PrimaryRecord): Buffer {
  return toBytes({ v: PROTOCOL, ...record });
}

export function decodePrimary(data: Buffer | null): PrimaryRecord {
  return validate('primary', openProcess('primary', data));
}

/** The records that have no encoder of their own. */
type PlainName = Exclude<RecordName, 'spec' | 'assignment' | 'status' | 'worker' | 'primary' | 'unique'>;

const BLOB_FINDERS: { readonly [Name in PlainName]?: (record: Records[Name]) => BlobReference | undefined } = {
  checkpoint: ({ stateBlob }) => stateBlob,
  step: findEntryBlob,
  signal: ({ payloadBlob }) => payloadBlob,
};

export function encodeRecord<Name extends PlainName>(name: Name, record: Records[Name]): Buffer {
  return encode(record, BLOB_FINDERS[name]?.(record));
}

const DECODERS: { readonly [Name in RecordName]?: (data: Buffer | null) => Records[Name] } = {
  spec: decodeSpec,
  assignment: decodeAssignment,
  worker: decodeWorker,
  primary: decodePrimary,
  unique: decodeUnique,
};

/** Decodes a record of any kind. */
export function decodeRecord<Name extends RecordName>(name: Name, data: Buffer | null): Records[Name] {
  return DECODERS[name]?.(data) ?? validate(name, open(name, data));
}

function encode(record: object, blob?: BlobReference): Buffer {
  return toBytes(withVersion(record, blob));
}

/** A record with a blob is version 2. */
function withVersion(record: object, blob: BlobReference | undefined): { readonly v: number } {
  return { v: blob === undefined ? PAYLOAD_VERSION : 2, ...record };
}

function toBytes<T extends { readonly v: number }>(record: T): Buffer {
  return Buffer.from(JSON.stringify(record), 'utf8');
}

type Raw = Record<string, unknown>;

/** Parses a record and checks its version. */
function open(record: RecordName, data: Buffer | null): Raw {
  const raw = parse(record, data);
  const version = raw.v;
  const versionMax = VERSIONS_MAX[record] ?? PAYLOAD_VERSION;
  if (typeof version === 'number' && version > versionMax) {
    throw new RecordError({
      code: 'record_newer',
      record,
      issue: `it has version ${version}, and this release supports ${versionMax}`,
    });
  }
  if (!isCount(version) || version === 0) throw invalid(record, `its version is ${JSON.stringify(version)}`);
  return raw;
}

/** The version of a process's record is its protocol number. */
function openProcess(record: 'worker' | 'primary', data: Buffer | null): Raw {
  const raw = parse(record, data);
  if (raw.v === PROTOCOL) return raw;
  throw new RecordError({ code: 'protocol_mismatch', record, issue: describeOtherProtocol(raw.v) });
}

function parse(record: RecordName, data: Buffer | null): Raw {
  if (data === null) throw invalid(record, 'it has no data');
  const text = data.toString();
  if (isNestedDeeper(text, LEVELS_READ_MAX)) throw invalid(record, `it has more than ${LEVELS_READ_MAX} levels`);
  try {
    const raw: unknown = JSON.parse(text);
    if (isRecord(raw)) return raw;
  } catch (error) {
    throw invalid(record, `it is not JSON (${jsonProblem(error)})`);
  }
  throw invalid(record, 'it is not a JSON object');
}

function invalid(record: RecordName, issue: string): RecordError {
  return new RecordError({ code: 'record_invalid', record, issue });
}

function validate<K extends RecordName>(record: K, raw: object): Records[K] {
  const parsed = compiled(schemas[record]).safeParse(raw);
  if (parsed.success) return parsed.data;
  throw invalid(record, formatIssue(parsed.error));
}

const compiledSchemas = new Map<ZodType, ZodType>();

/** Compiles a schema on its first use. A compiled schema accepts valid records several times faster. */
function compiled<T>(schema: ZodType<T>): ZodType<T> {
  return compiledSchemas.getOrInsertComputed(schema, compile) as ZodType<T>;
}

function formatIssue({ issues: [first] }: ZodError): string {
  const where = first === undefined || first.path.length === 0 ? '' : `${first.path.join('.')}: `;
  return `${where}${first?.message ?? 'unknown'}`;
}

/** A record's fields before validation. All are required, so that a new field fails to compile until it is handled. */
type Unchecked<T> = { readonly [K in keyof T]-?: unknown };

/*
 * Specs and assignments are decoded for every task, so their required fields are checked by hand, and only the optional
 * fields that are present go through their schemas. Undefined falls back to full validation, which explains the problem.
 */
function plainSpec(raw: Raw, defaults: Partial<TaskSpec>): TaskSpec | undefined {
  const queue = raw.queue ?? defaults.queue;
  const priority = raw.priority ?? defaults.priority;
  const notBefore = raw.notBefore ?? defaults.notBefore;
  const timeoutMs = raw.timeoutMs ?? defaults.timeoutMs;
  const repeat = raw.repeat ?? defaults.repeat;
  const { submittedAt } = raw;
  const work = plainHandlerWork(raw.work);
  const retry = raw.retry === undefined ? defaults.retry : plainPolicy(raw.retry);
  if (work === undefined || retry === undefined || !isRepeat(repeat) || typeof submittedAt !== 'number') return;
  if (!isQueueName(queue) || !isPriority(priority) || !isCount(notBefore) || !isCount(timeoutMs)) return;
  const spec: TaskSpec & Raw = { work, queue, priority, notBefore, timeoutMs, retry, repeat, submittedAt };
  for (const name in raw) {
    const schema = optionalSpecFields.get(name);
    const value = raw[name];
    if (schema === undefined || value === undefined) continue;
    // The schema would drop a tag named `__proto__`.
    const parsed = name === 'tags' && isTexts(value) ? value : compiled(schema).safeParse(value).data;
    if (parsed === undefined) return;
    spec[name] = parsed;
  }
  return spec;
}

type HandlerWork = Extract<Work, { kind: 'handler' }>;

function plainHandlerWork(work: unknown): HandlerWork | undefined {
  if (typeof work !== 'object' || work === null) return;
  const { kind, handler, payload, payloadBlob } = work as Unchecked<HandlerWork>;
  if (kind !== 'handler' || typeof handler !== 'string' || handler === '' || payloadBlob !== undefined) return;
  return { kind, handler, payload } satisfies Required<Omit<HandlerWork, 'payloadBlob'>>;
}

function plainPolicy(policy: unknown): RetryPolicy | undefined {
  if (typeof policy !== 'object' || policy === null) return;
  const { attemptsMax, backoffMs, backoffMaxMs } = policy as Unchecked<RetryPolicy>;
  if (!isCount(attemptsMax) || attemptsMax === 0 || !isCount(backoffMs) || !isCount(backoffMaxMs)) return;
  return { attemptsMax, backoffMs, backoffMaxMs } satisfies Required<RetryPolicy>;
}

function plainAssignment(raw: Raw): Assignment | undefined {
  const { attempt, workersLost, workersStopped, repeat, cancel, started, batch } = raw;
  const isRare = workersStopped !== undefined || cancel !== undefined || started !== undefined || batch !== undefined;
  if (isRare || raw.startWithinMs !== undefined || raw.isQueueLimited !== undefined || raw.guard !== undefined) return;
  if (raw.bundle !== undefined) return;
  if (!isCount(attempt) || attempt === 0 || !isCount(workersLost) || !isRepeat(repeat)) return;
  if (raw.isGranted !== undefined)
    return raw.isGranted === true && raw.left === undefined
      ? { attempt, workersLost, repeat, isGranted: true }
      : undefined;
  if (raw.left !== undefined)
    return raw.left === 'nothing' ? { attempt, workersLost, repeat, left: raw.left } : undefined;
  return { attempt, workersLost, repeat } satisfies Required<
    Omit<
      Assignment,
      | 'workersStopped'
      | 'cancel'
      | 'cancellation'
      | 'started'
      | 'startWithinMs'
      | 'isQueueLimited'
      | 'guard'
      | 'isGranted'
      | 'left'
      | 'batch'
      | 'bundle'
    >
  >;
}

function isTexts(value: unknown): value is Readonly<Record<string, string>> {
  return isRecord(value) && Object.values(value).every((text) => typeof text === 'string');
}

function isPriority(value: unknown): value is number {
  return Number.isInteger(value) && Math.abs(value as number) <= PRIORITY_MAX;
}

function isRepeat(value: unknown): value is TaskSpec['repeat'] {
  return value === 'repeatable' || value === 'once';
}

function isCount(value: unknown): value is number {
  return Number.isInteger(value) && (value as number) >= 0;
}
