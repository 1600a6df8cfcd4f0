import { copyArgument, isTooDeepToWrite, messageOf, NESTING_MAX } from '@reeve/base';
import { isWorkflow, SerializedValue } from '@reeve/tasks';
import { isEncrypted } from '@reeve/tasks/encrypted';
import { warnIfEmptied } from '../values/emptied-values.ts';
import { invalid } from './invalid-task.ts';
import type { HandlerRequest, TaskRequest } from './task-request.ts';

/** A shorter payload is encoded faster as a part of its record. */
const SERIALIZED_CHARACTERS_MIN = 256;

/**
 * Returns a request that no later change by the caller can reach. Its payload is serialized here, once.
 *
 * @throws ReeveError `invalid_task`
 */
export function takeRequest(request: TaskRequest): TaskRequest {
  // Building the task reports this.
  if (typeof request !== 'object' || request === null) return request;
  const taken: Record<string, unknown> = { ...request };
  for (const name in taken) {
    const value = taken[name];
    if (typeof value !== 'object' || value === null) continue;
    taken[name] = name === 'payload' ? takePayload(request as HandlerRequest) : copyArgument(value);
  }
  return taken as unknown as TaskRequest;
}

function takePayload({ handler, payload }: HandlerRequest): unknown {
  if (payload instanceof SerializedValue) return payload;
  warnIfEmptied(payload, { what: 'payload', of: 'handler', name: handler });
  const json = toJson(payload);
  // A submit reads the key of an encrypted payload, and the definition of a workflow.
  if (isEncrypted(payload)) return { ...payload };
  const isParsed = json.length < SERIALIZED_CHARACTERS_MIN || isWorkflow({ work: { handler, payload } });
  return isParsed ? JSON.parse(json) : new SerializedValue(json);
}

function toJson(payload: unknown): string {
  try {
    return JSON.stringify(payload) ?? 'null';
  } catch (error) {
    if (isTooDeepToWrite(error)) throw invalid(`The payload is nested more than ${NESTING_MAX} levels deep.`);
    throw invalid(`The payload is not JSON-serializable: ${messageOf(error)}`);
  }
}
