import { randomBytes } from 'node:crypto';
import { sleep } from '@reeve/base/timers';
import type { TaskReport } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import type { Keys } from '@reeve/sdk-core/encryption';
import { FleetStore } from '@reeve/task-store/fleets';
import { splitAttempts } from '@reeve/tasks';
import * as z from 'zod';
import { findTextHider } from '../../../auth/foreign-errors.ts';
import { countText } from '../../../problems/problem.ts';
import { findMasks } from '../../../sensitive/open-masker.ts';
import {
  auditReveal,
  findKeys,
  findRevealedKeys,
  isPage,
  maskedField,
  wantsRealValues,
} from '../../../sensitive/reveal.ts';
import { readArchivedLog } from '../../../task-logs/archived-log.ts';
import { AttemptLogs } from '../../../task-logs/attempt-logs.ts';
import { type LogPart, type LogSources, streamAttemptLog } from '../../../task-logs/attempt-text.ts';
import { locateLog } from '../../../task-logs/log-layout.ts';
import { ApiError, notAllowed } from '../../api-error.ts';
import { readShared, SHARED_HEADER } from '../../freshness.ts';
import { type ApiRoute, type RequestContext, route, TextResponse } from '../../route.ts';
import { flagParameter } from '../../schemas/request-fields.ts';
import { parseTaskId, readRequestedTask } from '../../tasks/requested-task.ts';

const LOG_TOKEN_BYTES = 32;

type LogText = Extract<LogPart, { readonly kind: 'text' }>;

const byte = z.coerce.number().int();

const query = z.strictObject({
  attempt: byte.min(1).optional().describe('Attempt number. Resumptions do not count. Default: the latest attempt.'),
  from: byte.optional().describe('Offset of the first byte. A negative offset counts from the end.'),
  to: byte.min(0).optional().describe('Offset after the last byte.'),
  follow: flagParameter.describe(
    'Keep streaming new output until "attempt" ends or, without "attempt", until the task finishes.',
  ),
  ...maskedField,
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
    response: z.string(),
    contentType: 'text/plain',
    run: async (context) => {
      const report = await readRequestedTask(context);
      const { attempt: wanted, from } = context.query;
      const started = splitAttempts(report).attempts;
      if (wanted !== undefined && wanted > started) throw noSuchAttempt(started);
      const attempt = wanted ?? Math.max(1, started);
      const keys = await findRevealedKeys(context, report.spec);
      const canReveal = context.query.masked === true && (await findKeys(context, report.spec)) !== undefined;
      const admit = guardLog(context, report, { isEncrypted: keys !== undefined || canReveal });
      await admit();
      const decrypt = keys !== undefined || isPage(context) ? { keys } : undefined;
      const parts = readOutput(context, { attempt, from, admit, decrypt });
      const headers = { 'x-log-attempt': attempt, 'x-log-state': locateLog(report, attempt).state };
      // Send the headers of a followed log without waiting for the first output.
      if (context.query.follow) return new TextResponse(headers, upTo(context.query.to, parts));
      const first = await parts.next();
      const { from: at, total } = first.done === true ? { from: 0, total: 0 } : first.value;
      const range = { 'x-log-from': at, 'x-log-bytes': total };
      return new TextResponse({ ...headers, ...range }, upTo(context.query.to, parts, first));
    },
  }),
];

type LogRequest = RequestContext<z.infer<typeof query>, undefined>;

/** Returns the check before each part of a log, because paths may be declared while it is followed. It throws `not_allowed` or `log_masked`. */
function guardLog(
  context: LogRequest,
  report: TaskReport,
  { isEncrypted }: { readonly isEncrypted: boolean },
): () => Promise<void> {
  let isRevealed = false;
  return async () => {
    if ((await findTextHider(context, report)) !== undefined)
      throw notAllowed('This log may quote a task in a queue that you cannot access.');
    if (isRevealed || (!isEncrypted && (await findMasks(context, report)) === undefined)) return;
    if (!wantsRealValues(context, report.spec.queue)) {
      const advice = 'Reveal it with the "reveal" right.';
      // A caller that asks for masks has attempted nothing forbidden.
      const code = context.query.masked === true ? 'log_masked' : 'not_allowed';
      throw new ApiError({ code, advice }, 'This log may quote sensitive values.');
    }
    isRevealed = true;
    await auditReveal(context, 'task', report.taskId);
  };
}

function buildSources(context: LogRequest): LogSources {
  const { state, params } = context;
  const { connection, layout } = getSession(state.reeve);
  const token = () =>
    readShared(context, 'token for logs', (options) =>
      connection.run(
        (client) => new FleetStore(client, layout.root).ensureToken(randomBytes(LOG_TOKEN_BYTES).toString('hex')),
        options,
      ),
    );
  const workers = () => readShared(context, 'workers', (options) => state.reeve.workers(options));
  const taskId = parseTaskId(params.id);
  const logs = new AttemptLogs(
    { workers, token, tls: connection.tls, fallback: state.turnWorkers.logsAddress },
    taskId,
  );
  // Share the reads, because the worker checks each log request with the coordinator.
  const read: AttemptLogs['read'] = (location, from) =>
    readShared(context, `log ${JSON.stringify([taskId, location, from])}`, () => logs.read(location, from));
  return {
    task: { taskId, describe: () => readRequestedTask(context) },
    logs: { read },
    archive: (report, attempt) => readArchivedLog(state.reeve, { report, attempt }, context.signal),
  };
}

function noSuchAttempt(started: number): ApiError {
  const had = started === 0 ? 'no attempts yet' : countText(started, 'attempt');
  return new ApiError({ code: 'not_found' }, `No such attempt. The task has had ${had}.`);
}

interface OutputOptions {
  readonly decrypt: { readonly keys: Keys | undefined } | undefined;
  readonly attempt: number;
  readonly from: number | undefined;
  readonly admit: () => Promise<void>;
}

/** Yields the output attempt by attempt. */
async function* readOutput(
  context: LogRequest,
  { attempt: first, from, admit, decrypt }: OutputOptions,
): AsyncGenerator<LogText, void> {
  const { query: wanted, signal, whileWaiting } = context;
  const wait = (ms: number) =>
    whileWaiting(async (stopping) => {
      // A followed log would outlast a graceful shutdown. The client resumes from its offset.
      stopping.throwIfAborted();
      await sleep(ms, { signal }).catch(() => undefined);
    });
  const sources = buildSources(context);
  for (let attempt = first; ; attempt += 1) {
    const start = attempt === first ? (from ?? 0) : 0;
    const until = wanted.follow ? 'to its end' : 'so far';
    const report = yield* onlyText(
      streamAttemptLog(sources, { attempt, until, signal, wait, decrypt, from: start }),
      admit,
    );
    const isFinished = report?.status !== undefined && attempt >= splitAttempts(report).attempts;
    if (report === undefined || !wanted.follow || isFinished || wanted.attempt !== undefined) return;
  }
}

async function* onlyText(
  parts: AsyncGenerator<LogPart, TaskReport | undefined>,
  admit: OutputOptions['admit'],
): AsyncGenerator<LogText, TaskReport | undefined> {
  for (;;) {
    const { done, value } = await parts.next();
    if (done === true) return value;
    await admit();
    if (value.kind === 'text') yield value;
  }
}

/** Yields the bytes before offset `to`. */
async function* upTo(
  to = Number.POSITIVE_INFINITY,
  parts: AsyncGenerator<LogText, void>,
  first?: IteratorResult<LogText, void>,
): AsyncGenerator<Uint8Array> {
  for (let next = first ?? (await parts.next()); next.done !== true; next = await parts.next()) {
    const { from, bytes } = next.value;
    if (bytes.length > 0 && from < to) yield bytes.subarray(0, to - from);
    if (from + bytes.length >= to) return;
  }
}
