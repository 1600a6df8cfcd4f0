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
  decodeSpec,
  findPayloadBlob,
  findValue,
  hasDeadline,
  type QuietWrite,
  RecordError,
  type RecordName,
  type RecordResult,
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

/** Checks whether each childless znode exists, without reading its data. */
export async function existAll(
  client: Coordination,
  paths: readonly string[],
  options?: RequestOptions,
): Promise<readonly boolean[]> {
  const parts = paths.map((path): ReadPart => ({ op: 'getChildren', path }));
  const results = await readParts(client, { parts, perRequest: SMALL_READS_PER_REQUEST }, options);
  // Any other error does not prove that the znode is gone.
  return results.map((result) => result.ok || result.code !== 'no_node');
}

/** Like `readAll`, for any operations, and with at most `perRequest` of them in one request. */
export function readParts(
  client: Coordination,
  { parts, perRequest }: { readonly parts: readonly ReadPart[]; readonly perRequest: number },
  options?: RequestOptions,
): Promise<readonly ReadResult[]> {
  return readMany(client, parts, withKind(parts, { ...options, partsMax: perRequest }));
}

/** Decodes a read result into a record. */
export function toRecordResult<T>(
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
  const decoded = toRecordResult('spec', result, decodeSpec);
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
  const found = toRecordResult('assignment', { ok: true, ...content }, decodeCarriedTask);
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
