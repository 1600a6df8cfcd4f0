import { isDeepStrictEqual } from 'node:util';
import { type Backoff, backoffMs, measureJson } from '@reeve/base';
import {
  addBucket,
  existAll,
  FamilyStore,
  type FamilyTask,
  isResumedFor,
  readFamilyTask,
  withPredecessorsOf,
  writeMulti,
} from '@reeve/task-store';
import {
  encodeFamilyRequest,
  findPayloadBlob,
  mayHaveHadEffect,
  RECORD_BYTES_MAX,
  type RecordPage,
  type ResumeRequest,
  type TaskId,
  toPagePart,
  type Work,
} from '@reeve/tasks';
import { type FamilySession, shareScan } from '../families/family-session.ts';
import { TaskRetrier } from '../families/task-retrier.ts';
import { ReeveError } from '../reeve-error.ts';
import { unknownTaskError } from '../results/task-result.ts';
import { buildSpec } from '../submit/task-request.ts';
import { toHashedWork } from '../values/payload-uploader.ts';
import { withStoredVersions } from '../workflows/workflow-version.ts';
import type { AttemptRecord } from './attempt-record.ts';
import type { Parent } from './child-id.ts';
import type { ChildRequest } from './child-request.ts';

const POLLING: Backoff = { baseMs: 5, factor: 2, ceilingMs: 1_000, jitter: 0.5 };
/** The primary refuses a request that has passed the check only if the task or its key has changed meanwhile. */
const REQUESTS_MAX = 3;
/** Leaves room for the other fields of a spec. */
const PAYLOAD_BYTES_MAX = RECORD_BYTES_MAX - 16 * 1024;

type AskingParent = Parent & Pick<ResumeRequest, 'holder'>;

interface StepResumption extends Extract<ChildRequest, { do: 'resume_step' }> {
  readonly workflow: AskingParent;
  readonly record: AttemptRecord;
  /** Aborted when the workflow's attempt ends. */
  readonly signal: AbortSignal;
}

interface DueChildRetry
  extends Extract<ChildRequest, { do: 'retry_due_child' }>,
    Pick<StepResumption, 'record' | 'signal'> {
  readonly parent: AskingParent;
}

interface Resumption extends Pick<StepResumption, 'taskId' | 'taskRun' | 'signal'> {
  readonly parent: AskingParent;
  /** They are written with the request. */
  readonly pages: readonly RecordPage[];
  /** Returns undefined if the task cannot resume. */
  readonly planChange: (task: FamilyTask) => Pick<ResumeRequest, 'payload' | 'fresh' | 'fromRelease'> | undefined;
}

/**
 * Has the primary retry the task of a workflow step under its own id, so that it keeps its steps, children and idempotency
 * keys. Resolves when it has. Idempotent within a run of the workflow. Returns false if the task needs another payload and
 * cannot get it.
 *
 * @throws ReeveError `key_taken` or `task_not_resumable`
 */
export async function resumeStep(session: FamilySession, resumption: StepResumption): Promise<boolean> {
  const { taskId, taskRun, workflow, record, signal } = resumption;
  const pages = record.toPages(resumption.entries);
  const planChange = (task: FamilyTask) =>
    planPayload(task, resumption.task && buildSpec(resumption.task, Date.now()).work);
  const isResumed = await resume(session, { taskId, taskRun, parent: workflow, pages, planChange, signal });
  if (isResumed) await record.write(pages);
  return isResumed;
}

/**
 * Has the primary retry a failed child that the retry of a durable task has left to its worker. A child gets another
 * payload only if it has left nothing in place, and a durable one starts over for that.
 * Returns false if the child is not due, or cannot get the payload.
 *
 * @throws ReeveError `key_taken` or `task_not_resumable`
 */
export async function retryDueChild(session: FamilySession, retry: DueChildRetry): Promise<boolean> {
  const { connection, layout } = session;
  const { taskId, payload, record, signal } = retry;
  const due = record.record.findDue(taskId);
  if (due === undefined) return false;
  const limits = { signal, timeoutMs: Number.POSITIVE_INFINITY };
  const task = await connection.run((client, request) => readFamilyTask({ client, layout }, taskId, request), limits);
  if (task?.finishedZxid !== due.finishedZxid) return false;
  const toTarget = shareScan(session);
  const startsOver =
    payload !== undefined &&
    task.kind === 'durable' &&
    (await connection.run((client, request) => new FamilyStore(toTarget(client)).canStartOver(task, request), limits));
  const fromRelease = record.record.findRepair(task);
  const planChange = ({ kind, spec }: FamilyTask) => {
    if (payload === undefined) return { fromRelease };
    const isInline = findPayloadBlob(spec.work) === undefined && measureJson(payload) <= PAYLOAD_BYTES_MAX;
    // A repair has to leave the child's release, which a fresh start does not.
    if (startsOver && isInline && fromRelease === undefined) return { payload, fresh: true as const };
    // A plain child keeps its id, which a provider may know as the idempotency key of a request with the old payload.
    return kind === 'plain' && isInline && !mayHaveHadEffect(task) ? { payload, fromRelease } : undefined;
  };
  // The `redriven` of a durable task's attempt is the run that began its journal.
  const parent = { ...retry.parent, redriven: record.record.run };
  return resume(session, { taskId, taskRun: task.run + 1, parent, pages: [], planChange, signal });
}

function resume(session: FamilySession, resumption: Resumption): Promise<boolean> {
  const { connection, layout } = session;
  const { taskId, taskRun, parent, pages, planChange, signal } = resumption;
  const resumedBy = { taskId: parent.taskId, redriven: parent.redriven };
  let requests = 0;
  return connection.run(
    async (client, request, call) => {
      await client.sync(layout.root, request);
      for (let round = 1; ; round += 1) {
        // The request comes first: the primary deletes it in the transaction of the retry.
        const [isPending] = await existAll(client, [layout.request(taskId)], request);
        const task = await readFamilyTask({ client, layout }, taskId, request);
        if (task === undefined) throw unknownTaskError(taskId);
        if (task.run >= taskRun || isResumedFor(task, resumedBy)) return true;
        if (!isPending) {
          const change = planChange(task);
          if (change === undefined) return false;
          if (!(await new TaskRetrier(session).checkStep(task, { signal }))) continue;
          requests += 1;
          if (requests > REQUESTS_MAX) throw refusedError(taskId);
          await send(
            session,
            { taskId, pages, signal },
            { do: 'resume', run: task.run, resumedBy, holder: parent.holder, ...change },
          );
        }
        await call.pause(backoffMs(POLLING, round, Math.random));
        call.check();
      }
    },
    { signal, timeoutMs: Number.POSITIVE_INFINITY },
  );
}

/**
 * A task that resumes keeps its payload, which may hold a result that has been undone since. A durable handler then has to
 * start over. A nested workflow gets the new input, and decides for each of its own steps.
 */
function planPayload({ spec, kind }: FamilyTask, given: Work | undefined): Pick<ResumeRequest, 'payload'> | undefined {
  if (given?.kind !== 'handler') return {};
  const payload = kind === 'workflow' ? withPredecessorsOf(spec, given.payload) : given.payload;
  const hasBlob = findPayloadBlob(spec.work) !== undefined;
  const isStored = (one: unknown) => {
    const work = JSON.parse(JSON.stringify({ ...given, payload: one }));
    return hasBlob
      ? isDeepStrictEqual(toHashedWork(spec.work), toHashedWork(work))
      : isDeepStrictEqual(spec.work, work);
  };
  if (isStored(payload)) return {};
  if (kind !== 'workflow') return undefined;
  const versioned = withStoredVersions(payload, spec.work);
  if (isStored(versioned)) return {};
  return !hasBlob && measureJson(versioned) <= PAYLOAD_BYTES_MAX ? { payload: versioned } : undefined;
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
