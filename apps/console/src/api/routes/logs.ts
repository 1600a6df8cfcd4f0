import { randomBytes } from 'node:crypto';
import { sleep } from '@reeve/base/timers';
import { FleetStore } from '@reeve/fleets';
import type { TaskReport } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import * as z from 'zod';
import { AttemptLogs, placeOf, startedOf } from '../../task-logs/attempt-logs.ts';
import { attemptText, type LogPart, type LogSources } from '../../task-logs/attempt-text.ts';
import { ApiError } from '../api-error.ts';
import { readFor, SHARED_HEADER } from '../freshness.ts';
import { type ApiRoute, type Asked, route, TextAnswer } from '../route.ts';
import { describe, idIn } from '../tasks/requested-task.ts';

const LOG_TOKEN_BYTES = 32;

const byte = z.coerce.number().int();

const query = z.strictObject({
  attempt: z.coerce
    .number()
    .int()
    .min(1)
    .optional()
    .meta({ description: 'Attempt number. Default: the latest attempt.' }),
  from: byte.optional().meta({ description: 'Offset of the first byte. A negative offset counts from the end.' }),
  to: byte.min(0).optional().meta({ description: 'Offset after the last byte.' }),
  follow: z.enum(['', 'true', 'false']).optional().meta({
    description: 'Keep streaming new output until "attempt" ends or, without "attempt", until the task finishes.',
  }),
});

export const LOG_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/tasks/{id}/logs',
    may: 'payloads',
    enforcesQueues: true,
    operationId: 'getTaskLogs',
    summary: 'Read or follow the output of a task',
    description:
      'The headers `X-Log-Attempt`, `X-Log-State`, `X-Log-From` and `X-Log-Bytes` describe the returned range.',
    query,
    headers: SHARED_HEADER,
    answer: z.string(),
    contentType: 'text/plain',
    run: async (asked) => {
      const report = await describe(asked);
      const { attempt: wanted, from } = asked.query;
      const started = startedOf(report);
      if (wanted !== undefined && wanted > started) throw noSuchAttempt(started);
      const attempt = wanted ?? Math.max(1, started);
      const parts = readOutput(asked, { attempt, from });
      const headers = { 'x-log-attempt': attempt, 'x-log-state': placeOf(report, attempt).state };
      // Send the headers of a followed log without waiting for the first output.
      if (follows(asked)) return new TextAnswer(headers, upTo(asked.query.to, parts));
      const first = await parts.next();
      const { from: at, total } = first.done === true ? { from: 0, total: 0 } : first.value;
      const range = { 'x-log-from': at, 'x-log-bytes': total };
      return new TextAnswer({ ...headers, ...range }, upTo(asked.query.to, parts, first));
    },
  }),
];

type Text = Extract<LogPart, { readonly kind: 'text' }>;
type LogRequest = Asked<z.infer<typeof query>, undefined>;

function follows({ query: { follow } }: LogRequest): boolean {
  return follow !== undefined && follow !== 'false';
}

function buildSources(asked: LogRequest): LogSources {
  const { state, params } = asked;
  const { link, layout } = getSession(state.reeve);
  const token = () =>
    readFor(asked, 'token for logs', (options) =>
      link.run(
        (client) => new FleetStore(client, layout.root).ensureToken(randomBytes(LOG_TOKEN_BYTES).toString('hex')),
        options,
      ),
    );
  const workers = () => readFor(asked, 'workers', (options) => state.reeve.workers(options));
  const taskId = idIn(params.id);
  return { task: { taskId, describe: () => describe(asked) }, logs: new AttemptLogs({ workers, token }, taskId) };
}

function noSuchAttempt(started: number): ApiError {
  const had = started === 0 ? 'no attempts yet' : `${started} ${started === 1 ? 'attempt' : 'attempts'}`;
  return new ApiError({ code: 'not_found' }, `No such attempt. The task has had ${had}.`);
}

/** Yields the output attempt by attempt. */
async function* readOutput(
  asked: LogRequest,
  { attempt: first, from }: { readonly attempt: number; readonly from: number | undefined },
): AsyncGenerator<Text, void> {
  const { query: wanted, signal, whileWaiting } = asked;
  const wait = (ms: number) => whileWaiting(() => sleep(ms, { signal }).catch(() => undefined));
  const sources = buildSources(asked);
  for (let attempt = first; ; attempt += 1) {
    const start = attempt === first && from !== undefined ? { from } : {};
    const until = follows(asked) ? 'to its end' : 'so far';
    const report = yield* onlyText(attemptText(sources, { attempt, until, signal, wait, ...start }));
    const isFinished = report?.status !== undefined && attempt >= startedOf(report);
    if (report === undefined || !follows(asked) || wanted.attempt !== undefined || isFinished) return;
  }
}

async function* onlyText(
  parts: AsyncGenerator<LogPart, TaskReport | undefined>,
): AsyncGenerator<Text, TaskReport | undefined> {
  for (;;) {
    const { done, value } = await parts.next();
    if (done === true) return value;
    if (value.kind === 'text') yield value;
  }
}

/** Yields the bytes before offset `to`. */
async function* upTo(
  to = Number.POSITIVE_INFINITY,
  parts: AsyncGenerator<Text, void>,
  first?: IteratorResult<Text, void>,
): AsyncGenerator<Uint8Array> {
  for (let next = first ?? (await parts.next()); next.done !== true; next = await parts.next()) {
    const { from, bytes } = next.value;
    if (bytes.length > 0 && from < to) yield bytes.subarray(0, to - from);
    if (from + bytes.length >= to) return;
  }
}
