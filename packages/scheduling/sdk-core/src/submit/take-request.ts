import { copyArgument, messageOf } from '@reeve/base';
import type { ValueCodec } from '@reeve/base/values';
import { isEncrypted, isWorkflow, SerializedValue } from '@reeve/tasks';
import { encodePayload } from '../values/stored-forms.ts';
import { invalid } from './argument-checks.ts';
import type { HandlerRequest, TaskRequest } from './task-request.ts';

/** A shorter payload is encoded faster as a part of its record. */
const SERIALIZED_CHARACTERS_MIN = 256;

/**
 * Returns a request that no later change by the caller can reach. Its payload becomes its stored form here, once.
 *
 * @throws ReeveError `invalid_task`
 */
export function takeRequest(request: TaskRequest, codec: ValueCodec): TaskRequest {
  // Building the task reports this.
  if (typeof request !== 'object' || request === null) return request;
  const taken: Record<string, unknown> = { ...request };
  for (const name in taken) {
    const value = taken[name];
    if (name === 'payload' && value !== undefined) taken[name] = takePayload(request as HandlerRequest, codec);
    else if (typeof value === 'object') taken[name] = copyArgument(value);
  }
  return taken as unknown as TaskRequest;
}

function takePayload(request: HandlerRequest, codec: ValueCodec): unknown {
  const stored = encodePayload(codec, request);
  if (typeof stored !== 'object' || stored === null) return stored;
  // The submitter has to recognize an envelope, however long it is.
  if (isEncrypted(stored)) return { ...stored };
  const json = toJson(stored);
  // A submit reads the definition of a workflow.
  const isParsed = json.length < SERIALIZED_CHARACTERS_MIN || isWorkflow({ work: request });
  return isParsed ? JSON.parse(json) : new SerializedValue(json);
}

/** The codec has not seen the options in the definition of a workflow. */
function toJson(stored: object): string {
  try {
    return JSON.stringify(stored);
  } catch (error) {
    throw invalid(`The payload is not JSON-serializable: ${messageOf(error)}`);
  }
}
