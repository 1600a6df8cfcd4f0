/*
 * Finds the keys that a task needs besides its own. A relay, a primary or a console has no keys, so it stores a signal, or the
 * result of a joined task, as it gets it.
 */

import { chunk } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { JOINED_STATUS_PREFIX } from '@reeve/run-log';
import { decodeStartSignal, existAll, readAll, readJournal, SignalStore } from '@reeve/task-store';
import { type BlobReference, isStartSignal, type Layout, type TaskId, type TaskStatus } from '@reeve/tasks';
import { isEncrypted } from '@reeve/tasks/encrypted';
import type { CallOptions } from '../connection/call.ts';
import type { Session } from '../connection/session-access.ts';
import { LargeValues } from '../values/large-values.ts';

const TASKS_AT_ONCE = 16;

/** Returns the ids of the keys in what each task has received. They may include its own. */
export async function listReceivedKeys(
  session: Session,
  taskIds: readonly TaskId[],
  options: CallOptions,
): Promise<ReadonlyMap<TaskId, readonly string[]>> {
  const { connection, layout } = session;
  const paths = taskIds.flatMap((taskId) => [layout.signalsOf(taskId), layout.stepsOf(taskId)]);
  const exist = await connection.run((client, request) => existAll(client, paths, request), options);
  const receivers = taskIds.filter((_, at) => exist[2 * at] || exist[2 * at + 1]);
  const found = new Map<TaskId, readonly string[]>();
  for (const some of chunk(receivers, TASKS_AT_ONCE))
    await Promise.all(some.map(async (taskId) => found.set(taskId, await listKeysOf(session, taskId, options))));
  return found;
}

async function listKeysOf(session: Session, taskId: TaskId, options: CallOptions): Promise<readonly string[]> {
  const { connection, layout } = session;
  const { signals, statuses, keyIds } = await connection.run(
    (client, request) => readReceived(client, { layout, taskId }, request),
    options,
  );
  const load = async (inline: unknown, blob: BlobReference | undefined) =>
    blob === undefined ? inline : LargeValues.of(session).load(blob, options);
  const note = (value: unknown) => isEncrypted(value) && keyIds.push(value.key);
  for (const { payload, payloadBlob } of signals) note(await load(payload, payloadBlob));
  for (const { value, valueBlob } of statuses) note(((await load(value, valueBlob)) as TaskStatus | undefined)?.result);
  return keyIds;
}

async function readReceived(
  client: Coordination,
  task: { readonly layout: Layout; readonly taskId: TaskId },
  request: RequestOptions,
) {
  // Read before the journal, so that a signal which a wait takes meanwhile is in one of them.
  const pending = await new SignalStore(client, task.layout).readPending(task.taskId, request);
  const paths = pending.map(({ path }) => path).filter((path) => isStartSignal(path.slice(path.lastIndexOf('/') + 1)));
  const starts = await readAll(client, paths, request);
  const { entries = [] } = (await readJournal(client, task, request)) ?? {};
  return {
    signals: [...pending.flatMap(({ record }) => record ?? []), ...entries.flatMap(({ signal }) => signal ?? [])],
    statuses: entries.filter(({ name }) => name.startsWith(JOINED_STATUS_PREFIX)),
    /** Of the tasks that its signals start if it finishes without them. */
    keyIds: starts.flatMap((read) =>
      'data' in read ? (decodeStartSignal(read.data)?.spec.encryptionKeyId ?? []) : [],
    ),
  };
}
