import { eachLimited } from '@reeve/base';
import type { Coordination, ReadPart, ReadResult, RequestOptions, Znode } from '@reeve/client';
import type { RecordName, RecordResult, TaskSpec } from '@reeve/tasks';
import { decodeCarriedSpec, decodeSpec, RecordError } from '@reeve/tasks';
import { REQUESTS_IN_FLIGHT } from './multi-write.ts';

/** So many records of `RECORD_BYTES_MAX` fit into the longest reply that a client takes unless told otherwise, 16 MiB. */
const READS_PER_REQUEST = 60;
/** The same for what takes a few hundred bytes at most. */
export const SMALL_READS_PER_REQUEST = 500;

/** The data of many znodes, in the order of `paths`, with few requests. */
export function readAll(
  client: Coordination,
  paths: readonly string[],
  options?: RequestOptions,
): Promise<readonly ReadResult[]> {
  const parts = paths.map((path): ReadPart => ({ op: 'getData', path }));
  return readParts(client, { parts, perRequest: READS_PER_REQUEST }, options);
}

/** Whether each of these znodes is there; for such as have no children. What they hold is not read. */
export async function existAll(
  client: Coordination,
  paths: readonly string[],
  options?: RequestOptions,
): Promise<readonly boolean[]> {
  const parts = paths.map((path): ReadPart => ({ op: 'getChildren', path }));
  const results = await readParts(client, { parts, perRequest: SMALL_READS_PER_REQUEST }, options);
  // Whatever else keeps it from being read does not prove it gone.
  return results.map((result) => result.ok || result.code !== 'no_node');
}

/** Reads in portions that fit into one reply each, several at a time; the answers are in the order of the parts. */
export async function readParts(
  client: Coordination,
  { parts, perRequest }: { readonly parts: readonly ReadPart[]; readonly perRequest: number },
  options?: RequestOptions,
): Promise<readonly ReadResult[]> {
  const results: ReadResult[] = new Array(parts.length);
  const starts: number[] = [];
  for (let start = 0; start < parts.length; start += perRequest) starts.push(start);
  await eachLimited(starts, REQUESTS_IN_FLIGHT, async (start) => {
    const answers = await client.multiRead(parts.slice(start, start + perRequest), options);
    for (let i = 0; i < answers.length; i += 1) results[start + i] = answers[i] as ReadResult;
  });
  return results;
}

/** Makes a record of what a read answered. */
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

/** So long a specification is on its way to the coordinators, milliseconds. Beyond it, clocks differ. */
const ON_THE_WAY_MS_MAX = 100;

/**
 * Makes a specification of what a read answered. Its delay counts from when the coordinators took it, by their clock: the
 * submitter's may be wrong. Where both agree, the moment stays as it was written.
 */
export function toSpecResult(result: ReadResult | undefined): RecordResult<TaskSpec> {
  return byTheirClock(toRecordResult('spec', result, decodeSpec));
}

/** What an assignment carries of its task; undefined where it must be read. */
export function toCarriedSpecResult(assignment: Znode): RecordResult<TaskSpec> | undefined {
  const found = toRecordResult('assignment', { ok: true, ...assignment }, decodeCarriedSpec);
  if (found.kind !== 'found' || found.value === undefined) return undefined;
  const { spec, ...stat } = found.value;
  return byTheirClock({ kind: 'found', value: spec, ...stat });
}

function byTheirClock(found: RecordResult<TaskSpec>): RecordResult<TaskSpec> {
  if (found.kind !== 'found' || found.value.notBefore === 0) return found;
  const { notBefore, submittedAt } = found.value;
  const lateMs = found.ctime - submittedAt;
  if (lateMs >= 0 && lateMs <= ON_THE_WAY_MS_MAX) return found;
  const delayMs = Math.max(0, notBefore - submittedAt);
  return { ...found, value: { ...found.value, notBefore: found.ctime + delayMs } };
}

function refused(record: RecordName, result: ReadResult | undefined): RecordResult<never> {
  const issue = result === undefined || result.ok ? 'no answer' : result.code;
  if (issue === 'no_node') return { kind: 'missing' };
  return { kind: 'unreadable', error: new RecordError({ code: 'record_refused', record, issue }) };
}
