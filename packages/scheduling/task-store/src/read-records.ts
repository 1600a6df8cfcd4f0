import { eachLimited } from '@reeve/base';
import type { Coordination, ReadPart, ReadResult, RequestOptions, Znode } from '@reeve/client';
import {
  type Assignment,
  decodeCarriedTask,
  decodeSpec,
  findValue,
  hasDeadline,
  RecordError,
  type RecordName,
  type RecordResult,
  type TaskSpec,
} from '@reeve/tasks';

/** This many records of `RECORD_BYTES_MAX` fit into a client's default reply limit of 16 MiB. */
const READS_PER_REQUEST = 60;
/** Likewise for results of at most a few hundred bytes. */
export const SMALL_READS_PER_REQUEST = 500;
/** Maximum concurrent multiReads per call. The 500 records that a primary or worker reads at once take one round trip. */
const READS_IN_FLIGHT = 9;

/** Reads the data of many znodes with few requests. Results are in the order of `paths`. */
export function readAll(
  client: Coordination,
  paths: readonly string[],
  options?: RequestOptions,
): Promise<readonly ReadResult[]> {
  const parts = paths.map((path): ReadPart => ({ op: 'getData', path }));
  return readParts(client, { parts, perRequest: READS_PER_REQUEST }, options);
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

/** Reads in concurrent chunks that each fit into one reply. Results are in the order of `parts`. */
export async function readParts(
  client: Coordination,
  { parts, perRequest }: { readonly parts: readonly ReadPart[]; readonly perRequest: number },
  options?: RequestOptions,
): Promise<readonly ReadResult[]> {
  if (parts.length <= perRequest) return parts.length === 0 ? [] : await client.multiRead(parts, options);
  const results: ReadResult[] = new Array(parts.length);
  const starts: number[] = [];
  for (let start = 0; start < parts.length; start += perRequest) starts.push(start);
  await eachLimited(starts, READS_IN_FLIGHT, async (start) => {
    const answers = await client.multiRead(parts.slice(start, start + perRequest), options);
    for (let i = 0; i < answers.length; i += 1) results[start + i] = answers[i] as ReadResult;
  });
  return results;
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
 * writes the znode, and so restarts them. The write of `handlerOnce` does not.
 */
export function toSpecResult(result: ReadResult | undefined): RecordResult<TaskSpec> {
  const found = correctClockSkew(toRecordResult('spec', result, decodeSpec));
  if (found.kind !== 'found' || !hasDeadline(found.value) || result === undefined || !('data' in result)) return found;
  const { handlerOnce } = found.value;
  const mtime = handlerOnce?.version === found.version ? handlerOnce.previousWriteAt : result.stat.mtime;
  return found.value.notBefore > mtime ? found : { ...found, value: { ...found.value, notBefore: mtime }, isDue: true };
}

/** Decodes an assignment and the spec embedded in it. Returns undefined if they must be read separately. */
export function toCarriedResults(
  content: Znode,
): { readonly assignment: RecordResult<Assignment>; readonly spec: RecordResult<TaskSpec> } | undefined {
  const found = toRecordResult('assignment', { ok: true, ...content }, decodeCarriedTask);
  if (found.kind !== 'found' || found.value === undefined) return undefined;
  const { assignment, spec, czxid, ctime, version } = found.value;
  return {
    assignment: { ...found, value: assignment },
    spec: correctClockSkew({ kind: 'found', value: spec, czxid, ctime, version }),
  };
}

function correctClockSkew(found: RecordResult<TaskSpec>): RecordResult<TaskSpec> {
  if (found.kind !== 'found' || found.value.notBefore === 0) return found;
  const { notBefore, submittedAt, unique } = found.value;
  const lateMs = found.ctime - submittedAt;
  const isAccurate = lateMs >= 0 && lateMs <= TRANSIT_MS_MAX;
  if (isAccurate && unique?.due === undefined) return found;
  const from = isAccurate ? submittedAt : found.ctime;
  const { delayMs = notBefore - submittedAt, latestAt = Number.POSITIVE_INFINITY } = unique?.due ?? {};
  return { ...found, value: { ...found.value, notBefore: Math.max(from, Math.min(from + delayMs, latestAt)) } };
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
