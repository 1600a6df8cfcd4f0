import {
  type Coordination,
  type ReadManyOptions,
  type ReadPart,
  type ReadResult,
  type RequestOptions,
  readMany,
  type Znode,
} from '@reeve/client';
import {
  type Assignment,
  decodeCarriedTask,
  decodeRecord,
  findPayloadBlob,
  findValue,
  hasDeadline,
  type QuietWrite,
  RecordError,
  type RecordName,
  type RecordResult,
  type Records,
  SMALL_TASK_BYTES_MAX,
  type TaskSpec,
} from '@reeve/tasks';
import { readOriginalTimes } from '../tasks/original-times.ts';

/** The number of znodes per request whose results have at most a few hundred bytes. */
export const SMALL_READS_PER_REQUEST = 500;
/** Captures a path up to its bucket. The match is greedy, because a namespace can have a name such as `db`. */
const BUCKETED_FOLDER = /^(.*)\/[0-9a-f]{2}\//;

/** Reads the data of many znodes, within the client's bound on bytes in flight. Results are in the order of `paths`. */
export function readAll(
  client: Coordination,
  paths: readonly string[],
  options?: Omit<ReadManyOptions, 'kind' | 'partsMax'>,
): Promise<readonly ReadResult[]> {
  const parts = paths.map((path): ReadPart => ({ op: 'getData', path }));
  return readMany(client, parts, withKind(parts, options));
}

/** The records in all buckets of a folder are of one kind, which is named after the folder. */
function withKind(parts: readonly ReadPart[], options: ReadManyOptions = {}): ReadManyOptions {
  const kind = parts.length > 1 ? BUCKETED_FOLDER.exec((parts[0] as ReadPart).path)?.[1] : undefined;
  return kind === undefined ? options : { ...options, kind };
}

/** One record for each item that was read. */
export type Results<T> = Promise<readonly RecordResult<T>[]>;

/** The result of reading a znode that exists. */
export type FoundZnode = Extract<ReadResult, Znode>;

/** Like the next four, treats a znode that the client may not read as missing. */
export function toZnode(result: ReadResult | undefined): FoundZnode | undefined {
  return result !== undefined && 'data' in result ? result : undefined;
}

export function toNames(result: ReadResult | undefined): readonly string[] {
  return result !== undefined && 'children' in result ? result.children : [];
}

export async function readZnode(client: Coordination, path: string, options?: RequestOptions) {
  return toZnode((await readAll(client, [path], options))[0]);
}

/** Returns the znodes that exist, each with its path and its index among the paths. */
export async function readZnodes(client: Coordination, paths: readonly string[], options?: RequestOptions) {
  const results = await readAll(client, paths, options);
  return results.flatMap((result, at) => ('data' in result ? { ...result, path: paths[at] as string, at } : []));
}

/** Lists folders that have few children. */
export async function listSmall(client: Coordination, paths: readonly string[], options?: RequestOptions) {
  return (await readParts(client, { op: 'getChildren', paths }, options)).map(toNames);
}

/** Like `readAll`, for znodes that cannot be large. */
export function readSmall(client: Coordination, paths: readonly string[], options?: RequestOptions) {
  return readParts(client, { op: 'getData', paths }, options);
}

/** Any other error than `no_node` does not prove that the znode is gone. */
export function isMissing(result: ReadResult | undefined): boolean {
  return result?.ok === false && result.code === 'no_node';
}

/** Checks whether each childless znode exists, without reading its data. */
export async function existAll(
  client: Coordination,
  paths: readonly string[],
  options?: RequestOptions,
): Promise<readonly boolean[]> {
  const results = await readParts(client, { op: 'getChildren', paths }, options);
  return results.map((result) => !isMissing(result));
}

/** Returns the items whose childless znode exists. */
export async function selectExisting<Item>(
  client: Coordination,
  { items, toPath }: { readonly items: readonly Item[]; readonly toPath: (item: Item) => string },
  options?: RequestOptions,
): Promise<ReadonlySet<Item>> {
  const exists = await existAll(client, items.map(toPath), options);
  return new Set(items.filter((_, at) => exists[at]));
}

interface PartsToRead {
  /** Several operations on one path are read atomically. */
  readonly op: ReadPart['op'] | readonly ReadPart['op'][];
  readonly paths: readonly string[];
  readonly perRequest?: number;
}

/** Like `readAll`, for any operations, and with at most `perRequest` of them in one request. */
export function readParts(
  client: Coordination,
  { op, paths, perRequest = SMALL_READS_PER_REQUEST }: PartsToRead,
  options?: RequestOptions,
): Promise<readonly ReadResult[]> {
  const parts =
    typeof op === 'string'
      ? paths.map((path) => ({ op, path }))
      : paths.flatMap((path) => op.map((one) => ({ op: one, path })));
  return readMany(client, parts, withKind(parts, { ...options, partsMax: perRequest }));
}

/** Decodes a read result into a record. */
export function toRecordResult<Name extends RecordName>(
  name: Name,
  result: ReadResult | undefined,
): RecordResult<Records[Name]> {
  return decodeResult(name, result, (data) => decodeRecord(name, data));
}

/** Reads records of one kind. */
export async function readRecords<Name extends RecordName>(
  client: Coordination,
  { name, paths }: { readonly name: Name; readonly paths: readonly string[] },
  options?: ReadManyOptions,
): Results<Records[Name]> {
  return (await readAll(client, paths, options)).map((result) => toRecordResult(name, result));
}

/** Returns undefined for a missing or unreadable record. */
export function findRecord<Name extends RecordName>(name: Name, result: ReadResult | undefined) {
  return findValue(toRecordResult(name, result));
}

/** Returns a record with its stat fields, or undefined if it is missing. @throws RecordError */
export function requireReadable<Name extends RecordName>(name: Name, result: ReadResult | undefined) {
  const found = toRecordResult(name, result);
  if (found.kind === 'unreadable') throw found.error;
  return found.kind === 'found' ? found : undefined;
}

function decodeResult<T>(
  record: RecordName,
  result: ReadResult | undefined,
  decode: (data: Buffer | null) => T,
): RecordResult<T> {
  if (result === undefined || !('data' in result)) return refused(record, result);
  const { czxid, ctime, version } = result.stat;
  try {
    return { kind: 'found', value: decode(result.data), czxid, ctime, version };
  } catch (error) {
    if (error instanceof RecordError) return { kind: 'unreadable', error };
    throw error;
  }
}

/** The maximum plausible time for a spec to reach the coordinators. A larger difference is clock skew. */
const TRANSIT_MS_MAX = 100;

/**
 * Decodes a spec. Its delay counts from its creation on the coordinators' clock, because the submitter's clock may be
 * wrong. If both clocks agree, the written due time is kept.
 *
 * Deadlines count from the due time, so a spec that has one gets that time as `notBefore`. A manual retry, move or start
 * writes the znode, and so restarts them. The writes of a handler's defaults, of a pin and of a restart do not.
 */
export function toSpecResult(result: ReadResult | undefined): RecordResult<TaskSpec> {
  const decoded = toRecordResult('spec', result);
  if (decoded.kind !== 'found' || result === undefined || !('data' in result)) return decoded;
  const bytes = result.stat.dataLength + (findPayloadBlob(decoded.value.work)?.bytes ?? 0);
  const stored = bytes > SMALL_TASK_BYTES_MAX ? { ...decoded, bytes } : decoded;
  if (stored.value.notBefore === 0 && !hasDeadline(stored.value)) return stored;
  const times = readOriginalTimes(result);
  const found = correctClockSkew({ ...stored, ctime: times.ctime, mzxid: result.stat.mzxid });
  if (found.kind !== 'found' || !hasDeadline(found.value)) return found;
  const mtime = findRestartTime(found.value, result);
  return found.value.notBefore > mtime ? found : { ...found, value: { ...found.value, notBefore: mtime }, isDue: true };
}

/** Returns the time of the last write that restarted the task's deadlines. */
function findRestartTime({ handlerOnce, defaultsWrite, pinWrite, restarted }: TaskSpec, znode: Znode): number {
  if (restarted?.version === znode.stat.version) return restarted.dueAt;
  const quiet = [handlerOnce, defaultsWrite, pinWrite].find((write) => write?.version === znode.stat.version);
  return quiet?.previousWriteAt ?? readOriginalTimes(znode).mtime;
}

/** Describes the next write of a task's znode, so that it does not restart the deadlines. */
export function toQuietWrite(spec: TaskSpec, znode: Znode): QuietWrite {
  return { version: znode.stat.version + 1, previousWriteAt: findRestartTime(spec, znode) };
}

/** Decodes an assignment and the spec embedded in it. Returns undefined if they must be read separately. */
export function toCarriedResults(
  content: Znode,
): { readonly assignment: RecordResult<Assignment>; readonly spec: RecordResult<TaskSpec> } | undefined {
  const found = decodeResult('assignment', { ok: true, ...content }, decodeCarriedTask);
  if (found.kind !== 'found' || found.value === undefined) return undefined;
  const { assignment, spec, version } = found.value;
  const { czxid, ctime } = assignment.isGranted ? found : found.value;
  return {
    assignment: { ...found, value: assignment },
    spec: correctClockSkew({ kind: 'found', value: spec, czxid, ctime, version }),
  };
}

/** A delay counts from when the spec was stored. A point in time stays, however long storing took. */
function correctClockSkew(found: RecordResult<TaskSpec>): RecordResult<TaskSpec> {
  if (found.kind !== 'found' || found.value.notBefore === 0) return found;
  const { notBefore, isAbsolute, submittedAt, unique } = found.value;
  const lateMs = found.ctime - submittedAt;
  const isAccurate = lateMs >= 0 && lateMs <= TRANSIT_MS_MAX;
  if (isAccurate && unique?.due === undefined) return found;
  const from = isAccurate ? submittedAt : found.ctime;
  const { delayMs = notBefore - submittedAt, latestAt = Number.POSITIVE_INFINITY } = unique?.due ?? {};
  const dueAt = (isAbsolute ? submittedAt : from) + delayMs;
  return { ...found, value: { ...found.value, notBefore: Math.max(from, Math.min(dueAt, latestAt)) } };
}

function refused(record: RecordName, result: ReadResult | undefined): RecordResult<never> {
  const issue = result === undefined || result.ok ? 'no answer' : result.code;
  if (issue === 'no_node') return { kind: 'missing' };
  return { kind: 'unreadable', error: new RecordError({ code: 'record_refused', record, issue }) };
}

/** Returns undefined for a missing record. @throws RecordError */
export function unwrapRecord<T>(found: RecordResult<T> | undefined): T | undefined {
  if (found?.kind === 'unreadable') throw found.error;
  return findValue(found);
}
