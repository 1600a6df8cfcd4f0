/* Resumes the child of a handler when a retry of that handler submits it again. */

import { hasWorkOf } from '@reeve/run-log';
import {
  FamilyLog,
  type FamilyTask,
  hasFailedEarlier,
  isEarlierOutcome,
  listOwnReleases,
  readFamilyOutlines,
} from '@reeve/task-store';
import { type AttemptHolder, type DueChild, decodeJournal, type TaskId } from '@reeve/tasks';
import type { FamilySession } from '../families/family-session.ts';
import { isSupersededError } from '../families/superseded.ts';
import type { TaskRequest } from '../submit/task-request.ts';
import { resumeChild } from './resume-child.ts';

interface Attempt {
  readonly parent: FamilyTask;
  readonly holder: AttemptHolder | undefined;
  readonly signal: AbortSignal;
}

const UNLIMITED = { timeoutMs: Number.POSITIVE_INFINITY };

/** For a child that the primary has left to the worker of its durable parent. @throws ReeveError like `resumeChild` */
export async function resumeDueChild(
  session: FamilySession,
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
    { signal, ...UNLIMITED },
  );
  // While the journal is not cut, the handler only replays the last run to complete its undos.
  if (child?.finishedZxid !== due.finishedZxid || decodeJournal(journal.data).run < parent.run) return;
  await resume(session, child, { ...attempt, task });
}

/** For a child that a plain parent has found again. @throws ReeveError like `resumeChild` */
export async function resumePlainChild(session: FamilySession, taskId: TaskId, attempt: Attempt): Promise<void> {
  const { connection, layout } = session;
  const { parent, signal } = attempt;
  const [child] = await connection.run((client, request) => readFamilyOutlines({ client, layout }, [taskId], request), {
    signal,
    ...UNLIMITED,
  });
  if (child !== undefined && (hasFailedEarlier(child, parent) || (await needsRepair(session, child, attempt))))
    await resume(session, child, attempt);
}

/** Whether a child has succeeded with work of the release that the retry of its parent repeats. */
export async function needsRepair(
  { connection, layout }: FamilySession,
  child: FamilyTask,
  { parent, signal }: Omit<Attempt, 'holder'>,
): Promise<boolean> {
  const release = parent.retried?.flags?.fromRelease;
  if (release === undefined || child.status?.outcome !== 'succeeded' || !isEarlierOutcome(child, parent)) return false;
  const { calls } = await connection.run(
    (client, request) => new FamilyLog({ client, layout }, { ...request, isDeep: true }).read(child),
    { signal, ...UNLIMITED },
  );
  return listOwnReleases(child).includes(release) || calls.some((call) => hasWorkOf(call, release));
}

/** A child that a later task has superseded keeps its outcome. */
async function resume(
  session: FamilySession,
  { taskId, run }: FamilyTask,
  attempt: Attempt & { readonly task?: TaskRequest },
) {
  await resumeChild(session, { ...attempt, taskId, taskRun: run + 1 }).catch((error: unknown) => {
    if (!isSupersededError(error)) throw error;
  });
}
