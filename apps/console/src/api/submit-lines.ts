import type { Readable } from 'node:stream';
import { codeOf, eachLimited, readJson } from '@reeve/base';
import { checkTask, newTaskId, type Reeve, type TaskRequest } from '@reeve/sdk';
import type { ProblemDetails } from './answers.ts';
import { ApiError, problemOf } from './api-error.ts';
import { authorOf, type Caller } from './caller.ts';
import { checked } from './checked.ts';
import { schemaOfTask } from './task-request.ts';

/** Maximum line size. A task has at most 256 KiB, and every character may be escaped. */
const LINE_MAX = 2 * 1024 * 1024;
const IN_FLIGHT = 16;
/** Errors that concern a single task rather than its whole batch. */
const CONFLICT_CODES: ReadonlySet<string | undefined> = new Set(['task_exists', 'task_duplicate']);
/** Some editors begin a text with it. */
const BYTE_ORDER_MARK = /^\uFEFF/;

/** The response to one line. */
export type LineAnswer =
  | { readonly line: number; readonly taskId: string; readonly joined?: true }
  | { readonly line: number; readonly problem: ProblemDetails };

interface ParsedLine {
  readonly line: number;
  readonly request: TaskRequest;
}

interface BatchOptions {
  readonly reeve: Pick<Reeve, 'submitAll'>;
  readonly signal: AbortSignal;
  readonly caller: Caller;
  /** Rejects if the caller may not submit the task. */
  readonly check: (request: TaskRequest) => Promise<void>;
}

/**
 * Submits one task per JSON line. Lines that arrive together are submitted together and answered in order before more
 * are read. An invalid or rejected line gets a problem and does not stop the others. After a fatal error, the last
 * result names the first unprocessed line.
 */
export async function* submitLines(options: BatchOptions, input: Readable): AsyncGenerator<LineAnswer> {
  let answered = 0;
  try {
    for await (const texts of linesOf(input)) {
      yield* await submitChunk(options, texts, answered + 1);
      answered += texts.length;
    }
  } catch (error) {
    // Drain the input: some clients read the response only after sending the whole request.
    input.resume();
    yield { line: answered + 1, problem: problemOf(error) };
  }
}

async function submitChunk(
  options: BatchOptions,
  texts: readonly string[],
  first: number,
): Promise<readonly LineAnswer[]> {
  const rejected: LineAnswer[] = [];
  const [plain, named]: [ParsedLine[], ParsedLine[]] = [[], []];
  for (const [at, text] of texts.entries()) {
    const line = first + at;
    if (text.trim() === '') continue;
    try {
      const request = parseTask(text);
      await options.check(request);
      if (request.id === undefined && request.unique === undefined) plain.push({ line, request });
      else named.push({ line, request: { ...request, id: request.id ?? newTaskId() } });
    } catch (error) {
      rejected.push({ line, problem: problemOf(error) });
    }
  }
  const submitted = await Promise.all([submitTogether(options, plain), submitNamed(options, named)]);
  return [...rejected, ...submitted.flat()].sort((a, b) => a.line - b.line);
}

async function submitTogether(
  { reeve, caller, signal }: BatchOptions,
  lines: readonly ParsedLine[],
): Promise<readonly LineAnswer[]> {
  const requests = lines.map(({ request }) => request);
  const handles = await reeve.submitAll(requests, { signal, by: authorOf(caller) });
  return lines.map(({ line }, at) => {
    const { taskId = '', joined } = handles[at] ?? {};
    return { line, taskId, ...(joined && { joined }) };
  });
}

/** Submits tasks whose id or deduplication key may conflict. Each has an id, so resubmitting one is safe. */
async function submitNamed(options: BatchOptions, lines: readonly ParsedLine[]): Promise<readonly LineAnswer[]> {
  try {
    return await submitTogether(options, lines);
  } catch (error) {
    if (!CONFLICT_CODES.has(codeOf(error))) throw error;
  }
  const answers: LineAnswer[] = [];
  await eachLimited(lines, IN_FLIGHT, async (one) => {
    try {
      answers.push(...(await submitTogether(options, [one])));
    } catch (error) {
      if (!CONFLICT_CODES.has(codeOf(error))) throw error;
      answers.push({ line: one.line, problem: problemOf(error) });
    }
  });
  return answers;
}

/** @throws ApiError or ReeveError for an invalid line */
function parseTask(text: string): TaskRequest {
  const json = readJson(text.replace(BYTE_ORDER_MARK, ''));
  if ('problem' in json) throw new ApiError({ code: 'invalid_argument' }, `it ${json.problem}`);
  const schema = schemaOfTask(json.value);
  const request = checked<unknown>(schema, json.value, Object.keys(schema.shape)) as TaskRequest;
  checkTask(request);
  return request;
}

/** The lines as they come, several at a time. */
async function* linesOf(input: Readable): AsyncGenerator<readonly string[]> {
  let rest = '';
  // To destroy a request is to close the connection, with the answer that is under way.
  for await (const chunk of input.setEncoding('utf8').iterator({ destroyOnReturn: false })) {
    const lines = (rest + (chunk as string)).split('\n');
    rest = lines.pop() ?? '';
    if (lines.length > 0) yield lines;
    if (rest.length > LINE_MAX) throw new ApiError({ code: 'too_large' }, 'a line is longer than 2 MiB');
  }
  yield [rest];
}
