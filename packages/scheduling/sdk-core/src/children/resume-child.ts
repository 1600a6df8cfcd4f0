/* Has the primary retry a child under its own id, so that it keeps its steps, its children and its idempotency keys. */

import { type Backoff, backoffMs } from '@reeve/base';
import { addBucket, existAll, type FamilyTask, isResumedFor, readFamilyTask, writeMulti } from '@reeve/task-store';
import {
  type AttemptHolder,
  encodeFamilyRequest,
  type RecordPage,
  type ResumeRequest,
  type TaskId,
  toPagePart,
} from '@reeve/tasks';
import type { FamilySession } from '../families/family-session.ts';
import { TaskRetrier } from '../families/task-retrier.ts';
import { ReeveError } from '../reeve-error.ts';
import { unknownTaskError } from '../results/task-result.ts';
import type { TaskRequest } from '../submit/task-request.ts';
import { planWorkChange } from './work-change.ts';

const POLLING: Backoff = { baseMs: 5, factor: 2, ceilingMs: 1_000, jitter: 0.5 };
/** The primary refuses a request that has passed the check only if the task or its key has changed meanwhile. */
const REQUESTS_MAX = 3;

interface Resumption {
  readonly taskId: TaskId;
  /** The run to begin. */
  readonly taskRun: number;
  readonly parent: FamilyTask;
  readonly holder: AttemptHolder | undefined;
  /** What the parent would submit now. Default: the child's own work. */
  readonly task?: TaskRequest | undefined;
  /** They are written with the request. */
  readonly pages?: readonly RecordPage[];
  /** Aborted when the parent's attempt ends. */
  readonly signal: AbortSignal;
}

/**
 * Resolves when the child has begun its new run. Idempotent within a run of the parent.
 *
 * @throws ReeveError `retry_refused`, `key_taken` or `task_not_resumable`
 */
export function resumeChild(session: FamilySession, resumption: Resumption): Promise<void> {
  const { connection, layout } = session;
  const { taskId, taskRun, parent, holder, pages = [], signal } = resumption;
  const resumedBy = { taskId: parent.taskId, redriven: parent.run };
  let requests = 0;
  return connection.run(
    async (client, request, call) => {
      await client.sync(layout.root, request);
      for (let round = 1; ; round += 1) {
        // The request comes first: the primary deletes it in the transaction of the retry.
        const [isPending] = await existAll(client, [layout.request(taskId)], request);
        const task = await readFamilyTask({ client, layout }, taskId, request);
        if (task === undefined) throw unknownTaskError(taskId);
        if (task.run >= taskRun || isResumedFor(task, parent)) return;
        if (!isPending) {
          const change = resumption.task && (await planWorkChange(task, resumption.task, connection.keyring));
          const flags = { ...parent.retried?.flags, hasNewPayload: change !== undefined };
          if (!(await new TaskRetrier(session).checkChild(task, flags, { signal }))) continue;
          requests += 1;
          if (requests > REQUESTS_MAX) throw refusedError(taskId);
          await send(session, { taskId, pages, signal }, { do: 'resume', run: task.run, resumedBy, holder, ...change });
        }
        await call.pause(backoffMs(POLLING, round, Math.random));
        call.check();
      }
    },
    { signal, timeoutMs: Number.POSITIVE_INFINITY },
  );
}

/** The link to the next run is written with the request, so that a later attempt of the workflow waits for that run. */
function send(
  { connection, layout }: FamilySession,
  { taskId, pages, signal }: { taskId: TaskId; pages: readonly RecordPage[]; signal: AbortSignal },
  resume: ResumeRequest,
): Promise<void> {
  const create = { op: 'create', path: layout.request(taskId), data: encodeFamilyRequest(resume) } as const;
  return connection.run(
    async (client, request) => {
      await addBucket(client, layout.requests, taskId);
      const linked = await existAll(
        client,
        pages.map(({ folder, name }) => `${folder}/${name}`),
        request,
      );
      const parts = [create, ...pages.filter((_, at) => !linked[at]).map(toPagePart)];
      await writeMulti(client, { items: [parts], toParts: (own) => own }, request);
    },
    { signal },
  );
}

function refusedError(taskId: TaskId): ReeveError {
  const message = `The primary cannot retry task ${taskId}; its log has the reason. With roles, run "reeve access apply".`;
  return new ReeveError({ code: 'refused', taskId }, message);
}
