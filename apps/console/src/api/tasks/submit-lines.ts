import type { Readable } from 'node:stream';
import { codeOf, eachLimited } from '@reeve/base';
import { newTaskId, type Reeve, type TaskHandle, type TaskId, type TaskRequest } from '@reeve/sdk';
import { SubmittedTask } from '@reeve/sdk/following';
import type { TaskSpec } from '@reeve/tasks';
import type { LineAudit } from '../../audit/audit-request.ts';
import { type Caller, foreignTaskError, formatAuthor } from '../../auth/caller.ts';
import { ApiError, toProblemDetails } from '../api-error.ts';
import { decodeUtf8, parseJson } from '../request-text.ts';
import { VALUE_BODY_BYTES_MAX } from '../route.ts';
import type { ProblemDetails } from '../schemas/responses.ts';
import { parseTaskRequest } from '../schemas/task-request.ts';
import { toSubmitResponse } from './submit-task.ts';

const IN_FLIGHT = 16;
/** Errors that concern a single task rather than its whole batch. */
const CONFLICT_CODES: ReadonlySet<string | undefined> = new Set(['task_exists', 'task_duplicate']);
const NEWLINE = 0x0a;

/** The response to one line. */
export type LineResponse =
  | { readonly line: number; readonly taskId: string; readonly joined?: true }
  | { readonly line: number; readonly problem: ProblemDetails };

interface ParsedLine {
  readonly line: number;
  readonly request: TaskRequest;
  /** The request before the `Idempotency-Key` was applied. */
  readonly given: TaskRequest;
}

interface BatchOptions {
  readonly reeve: Pick<Reeve, 'submitAll'>;
  readonly signal: AbortSignal;
  readonly caller: Caller;
  readonly audit: Pick<LineAudit, 'onReplay' | 'end'>;
  /** Authorizes a task and applies the `Idempotency-Key` to it. */
  readonly prepare: (request: TaskRequest, line: number) => Promise<TaskRequest>;
  /** Returns the ids that the caller may not use. */
  readonly findForeignIds: (requests: readonly TaskRequest[]) => Promise<ReadonlySet<string | undefined>>;
  /** Rejects if the task that already holds a line's `Idempotency-Key` differs from it. */
  readonly checkDuplicate: (request: TaskRequest, taskId: TaskId) => Promise<void>;
  readonly readSpec: (taskId: TaskId) => Promise<TaskSpec | undefined>;
}

/**
 * Submits one task per JSON line. Lines that arrive together are submitted together and answered in order before more
 * are read. An invalid or rejected line gets a problem and does not stop the others. After a fatal error, the last
 * result names the first unprocessed line.
 */
export async function* submitLines(options: BatchOptions, input: Readable): AsyncGenerator<LineResponse> {
  let answered = 0;
  try {
    for await (const texts of readLines(input)) {
      const responses = await submitChunk(options, texts, answered + 1);
      const reasons = new Map(responses.flatMap((one) => ('problem' in one ? [[one.line, one.problem.code]] : [])));
      options.audit.end((line) => reasons.get(line));
      yield* responses;
      answered += texts.length;
    }
  } catch (error) {
    // Drain the input: some clients read the response only after sending the whole request.
    input.resume();
    const problem = toProblemDetails(error);
    options.audit.end(() => problem.code);
    yield { line: answered + 1, problem };
  }
}

async function submitChunk(
  options: BatchOptions,
  texts: readonly Buffer[],
  first: number,
): Promise<readonly LineResponse[]> {
  const rejected: LineResponse[] = [];
  const withIds: TaskRequest[] = [];
  const [plain, named]: [ParsedLine[], ParsedLine[]] = [[], []];
  for (const [at, bytes] of texts.entries()) {
    const line = first + at;
    try {
      const text = decodeUtf8(bytes, 'The line');
      if (text.trim() === '') continue;
      const given = parseTaskRequest(parseJson(text, 'The line'));
      const request = await options.prepare(given, line);
      if (request.id !== undefined) withIds.push(request);
      if ((request.id ?? request.unique ?? request.debounce) === undefined) plain.push({ line, request, given });
      else named.push({ line, request: { ...request, id: request.id ?? newTaskId() }, given });
    } catch (error) {
      rejected.push({ line, problem: toProblemDetails(error) });
    }
  }
  const foreign = await options.findForeignIds(withIds);
  const allowed = named.filter(({ request }) => !foreign.has(request.id));
  for (const { line, request } of named)
    if (foreign.has(request.id)) rejected.push({ line, problem: toProblemDetails(foreignTaskError(options.caller)) });
  const submitted = await Promise.all([submitTogether(options, plain), submitNamed(options, allowed)]);
  return [...rejected, ...submitted.flat()].sort((a, b) => a.line - b.line);
}

async function submitTogether(
  { reeve, caller, signal, audit, checkDuplicate }: BatchOptions,
  lines: readonly ParsedLine[],
  isCreated: (task: TaskHandle) => boolean | Promise<boolean> = SubmittedTask.hasMade,
): Promise<readonly LineResponse[]> {
  const requests = lines.map(({ request }) => request);
  const handles = await reeve.submitAll(requests, { signal, by: formatAuthor(caller) });
  const responses: LineResponse[] = [];
  await eachLimited([...lines.entries()], IN_FLIGHT, async ([at, { line, request, given }]) => {
    const task = handles[at] as TaskHandle;
    try {
      if (task.joined && request.unique !== given.unique) await checkDuplicate(request, task.taskId);
      if (!(await isCreated(task))) audit.onReplay(line);
      responses.push({ line, ...toSubmitResponse(task) });
    } catch (error) {
      if (!CONFLICT_CODES.has(codeOf(error))) throw error;
      responses.push({ line, problem: toProblemDetails(error) });
    }
  });
  return responses;
}

/** Submits tasks whose id or deduplication key may conflict. Each has an id, so resubmitting one is safe. */
async function submitNamed(options: BatchOptions, lines: readonly ParsedLine[]): Promise<readonly LineResponse[]> {
  const startedAt = Date.now();
  try {
    return await submitTogether(options, lines);
  } catch (error) {
    if (!CONFLICT_CODES.has(codeOf(error))) throw error;
  }
  // The failed try has created some of the tasks, and gave them a submit time from this console's clock.
  const isCreated = async (task: TaskHandle) =>
    SubmittedTask.hasMade(task) ||
    (!task.joined && ((await options.readSpec(task.taskId))?.submittedAt ?? 0) >= startedAt);
  const responses: LineResponse[] = [];
  await eachLimited(lines, IN_FLIGHT, async (one) => {
    try {
      responses.push(...(await submitTogether(options, [one], isCreated)));
    } catch (error) {
      if (!CONFLICT_CODES.has(codeOf(error))) throw error;
      responses.push({ line: one.line, problem: toProblemDetails(error) });
    }
  });
  return responses;
}

/** Yields the complete lines of each chunk, undecoded, so that an encoding error affects only its own line. */
async function* readLines(input: Readable): AsyncGenerator<readonly Buffer[]> {
  const open: Buffer[] = [];
  let openBytes = 0;
  // Destroying the request would close the connection and lose the response in flight.
  for await (const chunk of input.iterator({ destroyOnReturn: false })) {
    let rest = chunk as Buffer;
    const lines: Buffer[] = [];
    for (let end = rest.indexOf(NEWLINE); end >= 0; end = rest.indexOf(NEWLINE)) {
      lines.push(Buffer.concat([...open.splice(0), rest.subarray(0, end)]));
      openBytes = 0;
      rest = rest.subarray(end + 1);
    }
    if (lines.length > 0) yield lines;
    open.push(rest);
    openBytes += rest.length;
    if (openBytes > VALUE_BODY_BYTES_MAX)
      throw new ApiError({ code: 'too_large' }, `A line is longer than ${VALUE_BODY_BYTES_MAX} bytes.`);
  }
  yield [Buffer.concat(open)];
}
