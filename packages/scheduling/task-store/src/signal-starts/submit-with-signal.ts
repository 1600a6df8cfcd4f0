import type { RequestOptions, TransactionPart } from '@reeve/client';
import {
  encodeSignalAuditRequest,
  type FoundKey,
  isStartSignal,
  SIGNALS_PENDING_MAX,
  type Subscription,
  subscriptionMark,
  type TaskId,
} from '@reeve/tasks';
import { hasWrongKey, isEncrypted } from '@reeve/tasks/encrypted';
import { toInboxItem } from '../audit/inbox-items.ts';
import { addBucket } from '../journals/journal-folders.ts';
import { readKeys } from '../keys/key-holders.ts';
import { writeOne } from '../multi-write.ts';
import { readZnode } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
import {
  isPlainSignal,
  makeAuditRoom,
  type SignalSender,
  toFolderWrite,
  withAuditInbox,
} from '../waits/signal-store.ts';
import {
  findPredecessor,
  hasReceipt,
  isReceiving,
  type Mailbox,
  planJoin,
  planStart,
  readMailbox,
  type SignalledTask,
} from './start-signals.ts';

/** How many earlier holders of the key are searched for the signal of an earlier call. */
const PREDECESSORS_MAX = 10;

/** One call. Pass the same object to each of its tries. */
export interface SignalledSubmit extends SignalledTask {
  readonly sender: SignalSender;
  /** The submit's webhook, in case it joins the holder. */
  readonly subscription?: Subscription | undefined;
  /** Whether the caller has chosen an id, so that an earlier call may have sent the signal. */
  readonly isRepeatable: boolean;
  /** The tasks to which a try may have written the signal. */
  readonly tried: Set<TaskId>;
}

/**
 * `sent`: the task has or had the signal. `id_taken`: the submit's id is that of a task that cannot receive it. `behind`: the
 * last holder has left signals, which the primary has to pass on first. `full` and `audit_full` are as in `SendResult`.
 */
export type SignalledOutcome =
  | { readonly kind: 'sent'; readonly taskId: TaskId; readonly submittedAt: number | undefined }
  | { readonly kind: 'full' | 'audit_full' | 'id_taken'; readonly taskId: TaskId }
  /** The holder is encrypted, and the signal is not, or has other bytes under the id of that key. */
  | { readonly kind: 'key_required' | 'wrong_key'; readonly taskId: TaskId; readonly keyId: string }
  | { readonly kind: 'conflict' | 'behind' };

/** Makes one try to signal the holder of a key, or else to submit the task with the signal pending. Idempotent. */
export async function submitWithSignal(
  target: Target,
  submit: SignalledSubmit,
  { mayOvertake, ...options }: RequestOptions & { readonly mayOvertake: boolean },
): Promise<SignalledOutcome> {
  const { client, layout } = target;
  const { taskId, spec } = submit;
  const { hash } = spec.unique;
  const found = (await readKeys(client, { layout, hashes: [hash], now: spec.submittedAt }, options)).get(hash);
  const [holder, own] = await Promise.all([
    found && readMailbox(target, found.taskId, options),
    readMailbox(target, taskId, options),
  ]);
  const earlier = await findRecipient(target, submit, { holder, own, options });
  if (earlier !== undefined) return { kind: 'sent', taskId: earlier.taskId, submittedAt: earlier.submittedAt };
  const isJoining = isReceiving(found) && holder?.submittedAt !== undefined;
  if (own.submittedAt !== undefined && !(isJoining && holder.taskId === taskId)) return { kind: 'id_taken', taskId };
  if (found?.task === 'finished' && holder?.names.some(isStartSignal) && !mayOvertake) return { kind: 'behind' };
  const recipient = isJoining ? holder : own;
  const keyId = recipient.encryptionKeyId;
  const { payload } = submit.signal;
  if (keyId !== undefined && payload !== undefined && !isEncrypted(payload))
    return { kind: 'key_required', taskId: recipient.taskId, keyId };
  if (isEncrypted(payload) && hasWrongKey(payload, recipient))
    return { kind: 'wrong_key', taskId: recipient.taskId, keyId: payload.key };
  const pending = recipient.names.filter(isPlainSignal);
  if (pending.length >= SIGNALS_PENDING_MAX) return { kind: 'full', taskId: recipient.taskId };
  if (recipient.version === undefined) await addBucket(client, layout.signals, recipient.taskId);
  const parts = isJoining
    ? [...planSend(target, submit, { found, holder }), ...(await planWebhook(target, submit, { holder, options }))]
    : [...planUnchanged(target, holder), ...planStart(layout, submit, { found, mailbox: own })];
  submit.tried.add(recipient.taskId);
  const kind = await writeAudited(target, submit, { parts, taskId: recipient.taskId, options });
  if (kind === 'conflict') return { kind };
  if (kind === 'audit_full') return { kind, taskId: recipient.taskId };
  return { kind, taskId: recipient.taskId, submittedAt: recipient.submittedAt ?? spec.submittedAt };
}

/** Finds the task to which an earlier try or call has sent the signal. */
async function findRecipient(
  target: Target,
  { signal, tried, isRepeatable }: SignalledSubmit,
  { holder, own, options }: { holder: Mailbox | undefined; own: Mailbox; options: RequestOptions },
): Promise<Mailbox | undefined> {
  const mailboxes = holder === undefined ? [own] : [holder, own];
  for (let last = holder; isRepeatable && last !== undefined && mailboxes.length < PREDECESSORS_MAX + 2;) {
    const predecessor = hasReceipt(last, signal) ? undefined : findPredecessor(last);
    last = predecessor && (await readMailbox(target, predecessor, options));
    if (last !== undefined) mailboxes.push(last);
  }
  const others = [...tried].filter((taskId) => !mailboxes.some((mailbox) => mailbox.taskId === taskId));
  mailboxes.push(...(await Promise.all(others.map((taskId) => readMailbox(target, taskId, options)))));
  return mailboxes.find((mailbox) => hasReceipt(mailbox, signal));
}

/** No operation checks that the holder has no status. The primary passes on a signal that arrives too late. */
function planSend(
  { layout }: Target,
  submit: SignalledSubmit,
  { found, holder }: { readonly found: FoundKey; readonly holder: Mailbox },
): readonly TransactionPart[] {
  const { taskId, version } = holder;
  return [
    { op: 'check', path: layout.unique(submit.spec.unique.hash), version: found.version },
    { op: 'check', path: layout.task(taskId) },
    toFolderWrite(layout.signalsOf(taskId), version),
    ...planJoin(layout, submit, { holder, position: 0 }),
  ];
}

/** Written with the signal, which may make the holder finish at once, and retention may then delete it. */
async function planWebhook(
  { client, layout }: Target,
  { taskId, subscription }: SignalledSubmit,
  { holder, options }: { readonly holder: Mailbox; readonly options: RequestOptions },
): Promise<readonly TransactionPart[]> {
  if (subscription === undefined || holder.taskId === taskId) return [];
  const mark = subscriptionMark(layout, holder.taskId, subscription);
  // Another submit may have joined with the same URL, and one webhook serves both.
  return [(await client.exists(mark.path, options)) ? { op: 'check', path: mark.path } : mark];
}

/** The last holder may get a signal after it was read, and that may be this one, from a try whose reply was lost. */
function planUnchanged({ layout }: Target, holder: Mailbox | undefined): readonly TransactionPart[] {
  return holder?.version === undefined
    ? []
    : [{ op: 'check', path: layout.signalsOf(holder.taskId), version: holder.version }];
}

async function writeAudited(
  { client, layout }: Target,
  { sender, signal }: SignalledSubmit,
  { parts, taskId, options }: { parts: readonly TransactionPart[]; taskId: TaskId; options: RequestOptions },
): Promise<'sent' | 'conflict' | 'audit_full'> {
  const data = encodeSignalAuditRequest({ ...sender, taskId, name: signal.name });
  return withAuditInbox(sender, async (inbox) => {
    const path = layout.signalAuditInbox(inbox);
    if (!(await makeAuditRoom({ client, layout }, await readZnode(client, path, options)))) return 'audit_full';
    return (await writeOne(client, [...parts, toInboxItem(path, data)], options)) === undefined ? 'sent' : 'conflict';
  });
}
