import { isNestedDeeper, isTooDeepToWrite, messageOf, NESTING_MAX } from '@reeve/base';
import { decodeSpec, encodeSpec, RECORD_BYTES_MAX, type TaskId, type TaskSpec, type Work } from '@reeve/tasks';
import { TaskStoreError } from '../task-store-error.ts';

/** The payload is nested inside the record and its `work` field. */
const LEVELS_AROUND = 2;

/** Encodes and validates a spec for storage. @throws TaskStoreError `spec_too_large`, `spec_invalid` */
export function specBytes(taskId: TaskId, spec: TaskSpec): Buffer {
  const data = tryEncode(taskId, spec);
  if (data.length > RECORD_BYTES_MAX) {
    throw new TaskStoreError({ code: 'spec_too_large', taskId, bytes: data.length, bytesMax: RECORD_BYTES_MAX });
  }
  if (isNestedDeeper(data.toString('latin1'), NESTING_MAX + LEVELS_AROUND)) throw tooDeep(taskId);
  return data;
}

function tryEncode(taskId: TaskId, spec: TaskSpec): Buffer {
  try {
    return encodeSpec(spec);
  } catch (error) {
    if (isTooDeepToWrite(error)) throw tooDeep(taskId, error);
    throw new TaskStoreError({ code: 'spec_invalid', taskId, reason: messageOf(error) }, { cause: error });
  }
}

function tooDeep(taskId: TaskId, cause?: unknown): TaskStoreError {
  const reason = `its payload is nested more than ${NESTING_MAX} levels deep`;
  return new TaskStoreError({ code: 'spec_invalid', taskId, reason }, { cause });
}

/** Replaces the work in an encoded spec, and keeps its other fields as they are stored. @throws TaskStoreError */
export function withWork(taskId: TaskId, data: Buffer | null, changed: Work): Buffer {
  const { v, work } = JSON.parse(String(specBytes(taskId, { ...decodeSpec(data), work: changed })));
  return Buffer.from(JSON.stringify({ ...JSON.parse(String(data)), v, work }));
}
