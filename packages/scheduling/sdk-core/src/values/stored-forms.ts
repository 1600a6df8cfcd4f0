/* Applies the codec to the requests and reports of the SDK, `reeve/http` and handlers. It uses nothing of Node. */
import { isRecord } from '@reeve/base';
import { TAG, type ValueCodec, ValueError } from '@reeve/base/values';
import type { JournalEntry, TaskSpec, TaskStatus } from '@reeve/tasks';
import { type HandlerCall, isWorkflow } from '@reeve/tasks/workflow-handler';
import { ReeveError } from '../reeve-error.ts';
import type { TaskSteps } from '../results/task-handle.ts';
import type { FollowedEvent } from '../streams/stream-types.ts';

type Convert = ValueCodec['encode'];

/** @throws ReeveError `invalid_task` */
export function encodePayload(codec: ValueCodec, call: HandlerCall): unknown {
  try {
    return isWorkflow({ work: call })
      ? convertFields(call.payload, 'payload', {
          input: codec.encode,
          workflow: (one, path) => convertDefinition(one, path, toTemplateEncoder(codec)),
        })
      : (codec.encode(call.payload, 'payload') ?? null);
  } catch (error) {
    throw toRefusal(error, 'invalid_task');
  }
}

/** @throws ReeveError `invalid_argument` */
export function encodeSignalPayload(codec: ValueCodec, payload: unknown): unknown {
  try {
    return codec.encode(payload, 'signal.payload');
  } catch (error) {
    throw toRefusal(error, 'invalid_argument');
  }
}

/** @throws ReeveError `invalid_task` */
export function encodeDefinition(codec: ValueCodec, workflow: unknown): unknown {
  try {
    return convertDefinition(workflow, 'workflow', toTemplateEncoder(codec));
  } catch (error) {
    throw toRefusal(error, 'invalid_task');
  }
}

export function decodeDefinition(codec: ValueCodec, workflow: unknown): unknown {
  return convertDefinition(workflow, 'workflow', codec.decode);
}

function toRefusal(error: unknown, code: 'invalid_task' | 'invalid_argument'): unknown {
  return error instanceof ValueError ? new ReeveError({ code }, error.message, { cause: error }) : error;
}

/** A reference such as `{ $from, default: undefined }` has to stay a reference, which has no other key. */
function toTemplateEncoder({ encode }: ValueCodec): Convert {
  const tidy = (part: unknown): unknown => {
    if (!isRecord(part)) return Array.isArray(part) ? part.map(tidy) : part;
    const fields = Object.entries(part).filter(([key]) => key !== TAG || typeof part.$from !== 'string');
    return Object.fromEntries(fields.map(([key, field]) => [key, tidy(field)]));
  };
  return (value, root) => tidy(encode(value, root));
}

/** The definition of a workflow is Reeve's own format, in which only some fields are values. */
function convertDefinition(workflow: unknown, root: string, convert: Convert): unknown {
  const when: Convert = (condition, path) =>
    Array.isArray(condition)
      ? condition.map((one, at) => when(one, `${path}[${at}]`))
      : convertFields(condition, path, { value: convert, equals: convert, not: when, all: when, any: when });
  const nested: Convert = (run, path) =>
    convertFields(run, path, { input: convert, workflow: (inner, at) => convertDefinition(inner, at, convert) });
  const task: Convert = (call, path) =>
    convertFields(call, path, { payload: isRecord(call) && isWorkflow({ work: call }) ? nested : convert });
  const step: Convert = (fields, path) => convertFields(fields, path, { task, when, each: convert });
  const steps: Convert = (all, path) =>
    convertFields(all, path, Object.fromEntries(Object.keys(all ?? {}).map((name) => [name, step])));
  return convertFields(workflow, root, { steps, result: convert });
}

/** Leaves a malformed part for the validation of the workflow to report. */
function convertFields(fields: unknown, root: string, converters: Readonly<Record<string, Convert>>): unknown {
  if (!isRecord(fields)) return fields;
  const present = Object.entries(converters).filter(([name]) => fields[name] !== undefined);
  return {
    ...fields,
    ...Object.fromEntries(present.map(([name, one]) => [name, one(fields[name], `${root}.${name}`)])),
  };
}

/** @throws ValueError */
export function decodeResult(codec: ValueCodec, status: TaskStatus): TaskStatus {
  return convertField(status, 'result', codec.decode);
}

/** @throws ValueError */
export function decodeEvent<Event extends FollowedEvent>(codec: ValueCodec, event: Event): Event {
  return convertField(event, event.type === 'finished' ? 'result' : 'value', codec.decode);
}

interface Report {
  readonly spec?: Pick<TaskSpec, 'work'> | undefined;
  readonly status?: TaskStatus | undefined;
  readonly published?: unknown;
}

/** A report describes any task, so a value that cannot be decoded, such as an encrypted one, keeps its stored form. */
export function decodeReport<Found extends object>(codec: ValueCodec, report: Found & Report): Found {
  const decode = toLenient(codec);
  const { spec, status } = report;
  const work = spec?.work.kind === 'handler' && {
    ...spec.work,
    payload: isWorkflow(spec)
      ? convertFields(spec.work.payload, 'payload', { input: decode })
      : decode(spec.work.payload, 'payload'),
  };
  return {
    ...convertField(report, 'published', decode),
    ...(work && { spec: { ...spec, work } }),
    ...(status && { status: convertField(status, 'result', decode) }),
  };
}

/** Like `decodeReport`. */
export function decodeSteps(codec: ValueCodec, { entries, signals }: TaskSteps): TaskSteps {
  const decode = toLenient(codec);
  return {
    entries: entries.map((entry) => convertEntry(entry, decode)),
    signals: signals.map((signal) => convertField(signal, 'payload', decode)),
  };
}

/** Converts the result or the signal of a recorded step. */
export function convertEntry(entry: JournalEntry, convert: Convert): JournalEntry {
  const { signal } = entry;
  return {
    ...convertField(entry, 'value', convert),
    ...(signal && { signal: convertField(signal, 'payload', convert) }),
  };
}

function toLenient(codec: ValueCodec): Convert {
  return (stored, root) => {
    try {
      return codec.decode(stored, root);
    } catch (error) {
      if (error instanceof ValueError) return stored;
      throw error;
    }
  };
}

/** Returns the record itself if the field is plain JSON. */
function convertField<Fields extends object>(record: Fields, name: string, convert: Convert): Fields {
  const given: unknown = Reflect.get(record, name);
  const converted = convert(given, name);
  return converted === given ? record : { ...record, [name]: converted };
}
