import { isNestedDeeper, messageOf, NESTING_MAX } from '@reeve/base';
import { APPLICATION_VALUES, STORED_FORMS } from '@reeve/base/values';
import { encodeBlob } from '@reeve/task-store';
import {
  estimateJsonSize,
  INLINE_BYTES_MIN,
  type NewTask,
  RECORD_BYTES_MAX,
  readInput,
  SerializedValue,
  type TaskSpec,
  withInput,
} from '@reeve/tasks';
import { invalid } from './argument-checks.ts';
import { buildNewTask } from './build-task.ts';
import { takeRequest } from './take-request.ts';
import type { TaskRequest } from './task-request.ts';
import { encodeTask } from './task-writer.ts';

/** Validates a task as a submit would, without a connection. @throws ReeveError `invalid_task` */
export function checkTask(request: TaskRequest): void {
  checkEncoding(buildNewTask(takeRequest(request, APPLICATION_VALUES)));
}

/** Like `checkTask`, for a request whose payload is a stored form. */
export function checkStoredTask(request: TaskRequest): void {
  checkEncoding(buildNewTask(takeRequest(request, STORED_FORMS)));
}

/** @throws ReeveError `invalid_task` if the write of the task would fail to encode it */
export function checkEncoding({ taskId, spec }: NewTask): void {
  if (!isSurelyEncodable(spec)) encodeTask({ taskId, spec: checkLargePayload(spec) });
}

/** Whether a valid spec is known to have an encoding without being serialized. Only its work could prevent that. */
function isSurelyEncodable({ work }: TaskSpec): boolean {
  if (work.kind === 'command') return false;
  try {
    return estimateJsonSize(work.payload, INLINE_BYTES_MIN) <= INLINE_BYTES_MIN;
  } catch {
    return false;
  }
}

/** Validates a payload, which may need the blob store, and returns the spec without it. @throws ReeveError `invalid_task` */
function checkLargePayload(spec: TaskSpec): TaskSpec {
  const input = readInput(spec.work);
  try {
    const size = estimateJsonSize(input);
    if (size <= INLINE_BYTES_MIN) return spec;
    // A lower estimate shows that the value is shallow and has no `toJSON`, so only the submit has to serialize it.
    if (input instanceof SerializedValue ? isOverLimits(input) : size >= RECORD_BYTES_MAX) encodeBlob(input, 'payload');
  } catch (error) {
    throw invalid(messageOf(error));
  }
  return { ...spec, work: withInput(spec.work, null) };
}

function isOverLimits({ json }: SerializedValue): boolean {
  return json.length >= RECORD_BYTES_MAX || isNestedDeeper(json, NESTING_MAX);
}
