/* Answers the requests of a parent that only read. */

import {
  findStraggler,
  type LeftWork,
  planStop,
  readFamilyOutlines,
  readFamilyTask,
  readJournal,
  readLeftWork,
  readStoredRecord,
  toFamily,
} from '@reeve/task-store';
import {
  decodeRecord,
  HOST_LABEL,
  type JournalEntry,
  offers,
  readLabel,
  type TaskId,
  type TaskSpec,
  toRequirements,
  type WorkerRecord,
} from '@reeve/tasks';
import { untilAborted } from '../connection/call.ts';
import type { Session } from '../connection/session-access.ts';
import { shareScan } from '../families/family-session.ts';
import { buildSpec, type TaskRequest } from '../submit/task-request.ts';
import { LargeValues } from '../values/large-values.ts';
import { MembershipReader } from '../waiting/membership-reader.ts';
import type { BroadcastHosts, ChildActivity } from './child-request.ts';

interface ActivityQuery {
  readonly taskId: TaskId;
  readonly attempt: number;
  /** The keys of the children to leave out. */
  readonly knownKeys: readonly string[];
  readonly signal: AbortSignal;
}

/** Reads what a durable task's journal does not say about its earlier attempts. It writes nothing. */
export function readActivity(
  { connection, layout }: Session,
  { taskId, attempt, knownKeys, signal }: ActivityQuery,
): Promise<ChildActivity> {
  const known = new Set(knownKeys);
  return connection.run(async (client, request) => {
    const [, [task], [retry]] = await Promise.all([
      client.sync(layout.root, request),
      readFamilyOutlines({ client, layout }, [taskId], request),
      client.multiRead([{ op: 'getData', path: layout.retry(taskId) }], request),
    ]);
    if (task === undefined) return {};
    const stored = await readStoredRecord({ client, layout }, task, request);
    const { entries } = toFamily(task, stored?.entries ?? [], undefined).record;
    const link = entries.findLast((entry) => entry.kind === 'child' && !known.has(entry.key));
    const child = link?.kind === 'child' ? await client.exists(layout.task(link.taskId), request) : undefined;
    // The primary reassigns the tasks of a lost worker without a record, and a manual retry writes only the spec.
    const isRecorded =
      retry !== undefined && 'data' in retry && decodeRecord('retry', retry.data).attempts === attempt - 1;
    const end = attempt === 1 ? task.znode.stat : isRecorded ? retry.stat : undefined;
    return { ...(child && { lastSubmitAt: child.ctime }), ...(end && { lastAttemptEndedAt: end.mtime }) };
  }, untilAborted(signal));
}

/** Returns the sleep and signal steps of a workflow. Outlasts an outage of the blob store. */
export async function readWaits(
  session: Session,
  taskId: TaskId,
  signal: AbortSignal,
): Promise<readonly JournalEntry[]> {
  const { connection, layout } = session;
  const journal = await connection.run((client, request) => readJournal(client, { layout, taskId }, request));
  const options = { signal, timeoutMs: Number.POSITIVE_INFINITY, isCached: true, awaitsRestore: true };
  const load = async (entry: JournalEntry): Promise<JournalEntry> => {
    if (entry.signal?.payloadBlob === undefined) return entry;
    const { payloadBlob, ...received } = entry.signal;
    return { ...entry, signal: { ...received, payload: await LargeValues.of(session).load(payloadBlob, options) } };
  };
  return Promise.all((journal?.entries ?? []).map(load));
}

export async function listBroadcastHosts({ connection, layout }: Session, task: TaskRequest): Promise<BroadcastHosts> {
  const workers = await connection.run(async (client, request) => {
    // This worker's server may not have seen a worker that registered before the submit.
    await client.sync(layout.root, request);
    return new MembershipReader(client, layout, request).workers();
  });
  const records = workers.flatMap(({ record }) => record ?? []);
  return selectHosts(records, buildSpec(task, Date.now()));
}

/** Selects the hosts that have a worker that is eligible for the task. */
export function selectHosts(workers: readonly WorkerRecord[], spec: TaskSpec): BroadcastHosts {
  const requirements = toRequirements(spec);
  const eligible = workers.filter((record) => offers(record, requirements));
  const listHosts = (records: readonly WorkerRecord[]) =>
    new Set(records.map((record) => readLabel(record, HOST_LABEL) ?? record.host).toSorted());
  // A host must not miss a broadcast because its worker is reconnecting.
  const hosts = listHosts(eligible.filter(({ phase, isDisconnected }) => phase === 'accepting' || isDisconnected));
  return { hosts: [...hosts], skipped: [...listHosts(eligible)].filter((host) => !hosts.has(host)) };
}

/** Reads the work that a finished task has left in place. */
export function readWork({ connection, layout }: Session, taskId: TaskId, signal: AbortSignal): Promise<LeftWork> {
  return connection.run((client, request) => readLeftWork({ client, layout }, taskId, request), untilAborted(signal));
}

/** Like `readWork`, with a descendant that is still running. */
export async function readWorkToUndo(session: Session, taskId: TaskId, signal: AbortSignal): Promise<LeftWork> {
  const toTarget = shareScan(session);
  const straggler = await session.connection.run(
    (client, request) => findStraggler(toTarget(client), taskId, request),
    untilAborted(signal),
  );
  return { ...(await readWork(session, taskId, signal)), straggler };
}

/** Lists the descendants that are still being cancelled with a finished task. */
export function listStopping(session: Session, taskId: TaskId): Promise<readonly TaskId[]> {
  const toTarget = shareScan(session);
  return session.connection.run(async (client, request) => {
    const task = await readFamilyTask(toTarget(client), taskId, request);
    if (task?.finishedZxid === undefined || task.kind === 'plain') return [];
    const stop = { run: task.run, finishedZxid: task.finishedZxid, cancellation: {} };
    return (await planStop(toTarget(client), { parent: task, stop }, request)).unfinished;
  });
}
