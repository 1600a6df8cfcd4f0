import { isRecord, tryParseJson } from '@reeve/base';
import type { Stat, Znode } from '@reeve/client';
import { COPIED_CZXID } from '@reeve/schedules';
import { readOriginalTimes } from '@reeve/task-store';
import { decodeFamilyRequest, decodeSpec, hasDeadline, isTaskId, RecordError } from '@reeve/tasks';

/*
 * A copy of a znode gets new times, zxids and versions. These functions tell a migration how to keep the ones that tasks
 * and schedules depend on. A tree may hold any number of clusters under any roots, so they go by the end of a path.
 */

const SPEC_PATH = /\/tasks\/[0-9a-f]{2}\/([^/]+)$/;
const REQUEST_PATH = /\/requests\/[0-9a-f]{2}\/([^/]+)$/;
const TICKS_PATH = /\/ticks\/[0-9a-f]{2}\/[^/]+$/;

/** Returns the data to write to the copy of a znode. */
export function toCopy(path: string, znode: Znode): Buffer | null {
  const { data } = znode;
  if (isSpecPath(path) && dependsOnTimes(data)) return withField(data, 'copied', toCopiedTimes(znode));
  // The copy cannot tell which children an operator has retried since the run finished, so the request stops them all.
  if (isRequestPath(path)) return withStopZxid(data, Number.MAX_SAFE_INTEGER);
  return isTickRecord(path, data) ? withField(data, 'czxid', COPIED_CZXID) : data;
}

/** Returns the data without the fields in which a znode and its copy may differ. */
export function toComparable(path: string, data: Buffer | null): Buffer | null {
  if (isSpecPath(path)) return withField(data, 'copied', undefined);
  if (isRequestPath(path)) return withStopZxid(data, 0);
  return isTickRecord(path, data) ? withField(data, 'czxid', undefined) : data;
}

/** The version of a task's znode numbers its runs. */
export function needsVersion(path: string): boolean {
  return isSpecPath(path);
}

function isSpecPath(path: string): boolean {
  return isTaskId(SPEC_PATH.exec(path)?.[1] ?? '');
}

function isRequestPath(path: string): boolean {
  return isTaskId(REQUEST_PATH.exec(path)?.[1] ?? '');
}

function withStopZxid(data: Buffer | null, finishedZxid: number): Buffer | null {
  const request = decodeFamilyRequest(data);
  return request?.do === 'prepare' && request.stop ? withField(data, 'stop', { ...request.stop, finishedZxid }) : data;
}

function isTickRecord(path: string, data: Buffer | null): boolean {
  const raw = TICKS_PATH.test(path) ? tryParseJson(data) : undefined;
  return isRecord(raw) && ['v', 'czxid', 'rule', 'cursor'].every((name) => name in raw);
}

function dependsOnTimes(data: Buffer | null): boolean {
  try {
    const spec = decodeSpec(data);
    return spec.notBefore !== 0 || hasDeadline(spec);
  } catch (error) {
    if (error instanceof RecordError) return false;
    throw error;
  }
}

function toCopiedTimes(znode: Znode): Pick<Stat, 'ctime' | 'mtime' | 'version'> {
  const { ctime, mtime } = readOriginalTimes(znode);
  return { ctime, mtime, version: znode.stat.version };
}

function withField(data: Buffer | null, name: string, value: unknown): Buffer | null {
  const raw = tryParseJson(data);
  return isRecord(raw) ? Buffer.from(JSON.stringify({ ...raw, [name]: value })) : data;
}
