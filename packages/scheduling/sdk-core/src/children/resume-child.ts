/* Has the primary retry a child under its own id, so that it keeps its steps, its children and its idempotency keys. */

import { isDeepStrictEqual } from 'node:util';
import { type Backoff, backoffMs, measureJson } from '@reeve/base';
import { hasWorkOf } from '@reeve/run-log';
import {
  addBucket,
  existAll,
  FamilyLog,
  type FamilyTask,
  hasFailedEarlier,
  isEarlierOutcome,
  isResumedFor,
  listOwnReleases,
  readFamilyOutlines,
  readFamilyTask,
  withPredecessorsOf,
  writeMulti,
} from '@reeve/task-store';
import {
  type AttemptHolder,
  type DueChild,
  decodeRecord,
  encodeFamilyRequest,
  RECORD_BYTES_MAX,
  type RecordPage,
  type ResumeRequest,
  type TaskId,
  type TaskSpec,
  toPagePart,
  type Work,
} from '@reeve/tasks';
import { untilAborted } from '../connection/call.ts';
import type { Session } from '../connection/session-access.ts';
import type { NodeKeyring } from '../encryption/node-cipher.ts';
import { encryptSpec } from '../encryption/tasks.ts';
import { isSupersededError } from '../families/retry-errors.ts';
import { TaskRetrier } from '../families/task-retrier.ts';
import { ReeveError } from '../reeve-error.ts';
import { unknownTaskError } from '../results/task-result.ts';
import { toHashedWork } from '../submit/same-task.ts';
import { buildSpec, type TaskRequest } from '../submit/task-request.ts';
import { withStoredVersions } from '../workflows/workflow-version.ts';

const POLLING: Backoff = { baseMs: 5, factor: 2, ceilingMs: 1_000, jitter: 0.5 };
/** The primary refuses a request that has passed the check only if the task or its key has changed meanwhile. */
const REQUESTS_MAX = 3;
/** Leaves room for the other fields of a spec. */
const WORK_BYTES_MAX = RECORD_BYTES_MAX - 16 * 1024;

/** The attempt of the parent. */
interface Attempt {
  readonly parent: FamilyTask;
  readonly holder: AttemptHolder | undefined;
  /** Aborted when it ends. */
  readonly signal: AbortSignal;
}

interface Resumption extends Attempt {
  readonly taskId: TaskId;
  /** The run to begin. */
  readonly taskRun: number;
  /** What the parent would submit now. Default: the child's own work. */
  readonly task?: TaskRequest | undefined;
  /** They are written with the request. */
  readonly pages?: readonly RecordPage[];
}

/**
 * Resolves when the child has begun its new run. Idempotent within a run of the parent.
 *
 * @throws ReeveError `retry_refused`, `key_taken` or `task_not_resumable`
 */
export function resumeChild(session: Session, resumption: Resumption): Promise<void> {
  const { connection, layout } = session;
  const { taskId, taskRun, parent, holder, pages = [], signal } = resumption;
  const resumedBy = { taskId: parent.taskId, redriven: parent.run };
  let requests = 0;
  return connection.run(async (client, request, call) => {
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
  }, untilAborted(signal));
}

/** The link to the next run is written with the request, so that a later attempt of the workflow waits for that run. */
function send(
  { connection, layout }: Session,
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

/** For a child that the primary has left to the worker of its durable parent. @throws ReeveError like `resumeChild` */
export async function resumeDueChild(
  session: Session,
  { due, task, ...attempt }: Attempt & { readonly due: DueChild; readonly task: TaskRequest },
): Promise<void> {
  const { connection, layout } = session;
  const { parent, signal } = attempt;
  const [[child], journal] = await connection.run(
    (client, request) =>
      Promise.all([
        readFamilyOutlines({ client, layout }, [due.taskId], request),
        client.getData(layout.stepsOf(parent.taskId), request),
      ]),
    untilAborted(signal),
  );
  // While the journal is not cut, the handler only replays the last run to complete its undos.
  if (child?.finishedZxid !== due.finishedZxid || decodeRecord('journal', journal.data).run < parent.run) return;
  await resume(session, child, { ...attempt, task });
}

/** For a child that a plain parent has found again. @throws ReeveError like `resumeChild` */
export async function resumePlainChild(session: Session, taskId: TaskId, attempt: Attempt): Promise<void> {
  const { connection, layout } = session;
  const { parent, signal } = attempt;
  const [child] = await connection.run(
    (client, request) => readFamilyOutlines({ client, layout }, [taskId], request),
    untilAborted(signal),
  );
  if (child !== undefined && (hasFailedEarlier(child, parent) || (await needsRepair(session, child, attempt))))
    await resume(session, child, attempt);
}

/** Whether a child has succeeded with work of the release that the retry of its parent repeats. */
export async function needsRepair(
  { connection, layout }: Session,
  child: FamilyTask,
  { parent, signal }: Omit<Attempt, 'holder'>,
): Promise<boolean> {
  const release = parent.retried?.flags?.fromRelease;
  if (release === undefined || child.status?.outcome !== 'succeeded' || !isEarlierOutcome(child, parent)) return false;
  const { calls } = await connection.run(
    (client, request) => new FamilyLog({ client, layout }, { ...request, isDeep: true }).read(child),
    untilAborted(signal),
  );
  return listOwnReleases(child).includes(release) || calls.some((call) => hasWorkOf(call, release));
}

/** A child that a later task has superseded keeps its outcome. */
async function resume(
  session: Session,
  { taskId, run }: FamilyTask,
  attempt: Attempt & { readonly task?: TaskRequest },
) {
  await resumeChild(session, { ...attempt, taskId, taskRun: run + 1 }).catch((error: unknown) => {
    if (!isSupersededError(error)) throw error;
  });
}

/**
 * Returns the payload or command that a child has to get when it resumes, if its parent would now submit another one. The
 * stored one may hold a result that has been undone since.
 *
 * @throws ReeveError `task_not_resumable` if the child cannot get it
 */
async function planWorkChange(
  child: FamilyTask,
  request: TaskRequest,
  keyring?: NodeKeyring,
): Promise<Pick<ResumeRequest, 'payload' | 'command'> | undefined> {
  const { spec, kind } = child;
  const given = buildSpec(request, Date.now());
  const option = findChangedOption(spec, given);
  if (option !== undefined) throw unchangeableError(child, `another ${option}`);
  // The payload of a task that has restarted is its own state.
  if (spec.restarted !== undefined) return undefined;
  const isStored = (work: Work) =>
    isDeepStrictEqual(toHashedWork(spec.work), toHashedWork(JSON.parse(JSON.stringify(work))));
  const { encryptionKeyId } = spec;
  // The scope is that of the submit, so an unchanged payload has the same ciphertext.
  let { work } =
    encryptionKeyId === undefined ? given : await encryptSpec(keyring, { ...given, encryptionKeyId }, child.taskId);
  if (kind === 'workflow' && work.kind === 'handler') {
    work = { ...work, payload: withPredecessorsOf(spec, work.payload) };
    if (!isStored(work)) work = { ...work, payload: withStoredVersions(work.payload, spec.work) };
  }
  if (isStored(work)) return undefined;
  if (measureJson(work) > WORK_BYTES_MAX) throw unchangeableError(child, 'another payload of this size');
  return work.kind === 'command' ? { command: work } : { payload: work.payload };
}

/** The defaults of its handler may have added to the stored options. */
function findChangedOption(stored: TaskSpec, given: TaskSpec): string | undefined {
  const toHandler = ({ work }: TaskSpec) => (work.kind === 'handler' ? work.handler : undefined);
  if (toHandler(stored) !== toHandler(given)) return 'handler';
  if (given.keys?.some((key) => !stored.keys?.includes(key))) return 'concurrency key';
  if (given.unique !== undefined && given.unique.hash !== stored.unique?.hash) return 'deduplication key';
  return Object.entries(given.on ?? {}).some(([name, value]) => stored.on?.[name] !== value)
    ? 'label in "on"'
    : undefined;
}

function unchangeableError({ taskId }: FamilyTask, what: string): ReeveError {
  const message = `Task ${taskId} cannot resume with ${what}. To replace it with a new task, retry its parent with --from.`;
  return new ReeveError({ code: 'task_not_resumable', taskId }, message);
}
