import { isRecord, tryParseJson } from '@reeve/base';

/** The config subtree of maximum backlogs, by queue. */
export const BACKLOGS = 'backlogs';

/** A number of waiting tasks for each queue. */
export type Backlogs = ReadonlyMap<string, number>;

/** A full queue or namespace accepts tasks again at this fraction of its maximum. */
const REOPENS_AT = 0.95;

/** Reads maximum backlogs from an object. Values other than positive integers belong to applications. */
export function parseBacklogs(settings: unknown): Backlogs {
  const entries = Object.entries<unknown>(Object(settings));
  return new Map(entries.filter((entry): entry is [string, number] => isBacklogMax(entry[1])));
}

export function isBacklogMax(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) > 0;
}

/** Whether a limit is reached. With hysteresis, so that the answer does not change with every task. */
export function isLimitReached(used: number, { max, wasReached }: { max: number; wasReached: boolean }): boolean {
  return wasReached ? used > Math.floor(max * REOPENS_AT) : used >= max;
}

/** Encodes the full queues with their maximum backlogs. */
export function encodeFullQueues(full: Backlogs): Buffer {
  return Buffer.from(JSON.stringify({ v: 1, queues: Object.fromEntries(full) }));
}

/** An unreadable record refuses nothing. */
export function decodeFullQueues(data: Buffer): Backlogs {
  const record = tryParseJson(data);
  return parseBacklogs(isRecord(record) ? record.queues : undefined);
}
