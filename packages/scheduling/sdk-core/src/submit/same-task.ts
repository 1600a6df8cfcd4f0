/* Decides whether a submit repeats the task that already has its id. */

import { isDeepStrictEqual } from 'node:util';
import { ignoreCodes, measureJson } from '@reeve/base';
import { toPlainJson } from '@reeve/base/values';
import { hashBlob } from '@reeve/task-store';
import { findPayloadBlob, type NewTask, readInput, type TaskSpec, type Work, withInput } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { Session } from '../connection/session-access.ts';
import { decryptPayload } from '../encryption/work.ts';
import { ReeveError } from '../reeve-error.ts';
import { LargeValues } from '../values/large-values.ts';
import { toComparableWork } from '../workflows/workflow-version.ts';

/** Like `isSame`, and also accepts a large payload whose keys are in another order, or one that is encrypted differently. */
export async function isSameTask(
  [a, b]: readonly [TaskSpec, TaskSpec],
  values: LargeValues,
  options: CallOptions,
): Promise<boolean> {
  if (isSame(a, b)) return true;
  if ((a.encryptionKeyId ?? b.encryptionKeyId) !== undefined) {
    const toOptions = ({ encryptionKeyId: _, encryptionKeyCheck: __, ...spec }: TaskSpec) => ({
      ...spec,
      work: a.work,
    });
    const toWork = ({ work }: TaskSpec) =>
      toComparableWork((a.restarted ?? b.restarted) === undefined ? work : withInput(work, null));
    return isSame(toOptions(a), toOptions(b)) && isSamePlaintext([toWork(a), toWork(b)], values, options);
  }
  const toBare = (spec: TaskSpec) => ({ ...spec, work: withInput(spec.work, null) });
  return isSame(toBare(a), toBare(b)) && isSameLargeInput([a.work, b.work], values, options);
}

/**
 * Whether two specs describe the same task, ignoring when and by whom they were submitted and later moves. Ignores the
 * tags and fairness keys of children, because a stored child may lack those of its parent.
 */
export function isSame(a: TaskSpec, b: TaskSpec): boolean {
  const given = {
    submittedAt: 0,
    notBefore: 0,
    isAbsolute: undefined,
    parent: undefined,
    ancestors: undefined,
    childKey: undefined,
    trace: undefined,
    by: undefined,
    position: undefined,
    // A child is detached if its parent submits it while cleaning up, and the parent's retry submits it on its normal path.
    attached: undefined,
    // A stored task may lack it.
    explicit: undefined,
    // A deployment may add paths between a submit and its repetition.
    sensitive: undefined,
    pinnedTo: undefined,
    pinWrite: undefined,
    defaultsWrite: undefined,
    // A stored task with a serial key may lack it.
    keepOrder: undefined,
  };
  const inherited = (a.parent ?? b.parent) === undefined ? {} : { tags: undefined, fairnessKey: undefined };
  const moved = (a.moved ?? b.moved) === undefined ? {} : { queue: undefined, moved: undefined };
  // Likewise a backoff without retries.
  const unretried = a.retry.attemptsMax === 1 && b.retry.attemptsMax === 1 ? { retry: undefined } : {};
  // The primary has applied the `once` of the handler.
  const once = (a.handlerOnce ?? b.handlerOnce) && { handlerOnce: undefined, repeat: undefined, retry: undefined };
  const retain = (a.inheritsRetain ?? b.inheritsRetain) && { retainMs: undefined, inheritsRetain: undefined };
  const declared = Object.fromEntries(
    (a.defaultsWrite ?? b.defaultsWrite)?.fields.map((name) => [name, undefined]) ?? [],
  );
  const ignored = { ...given, ...declared, ...retain, ...inherited, ...moved, ...unretried, ...once };
  const hasBlob = (findPayloadBlob(a.work) ?? findPayloadBlob(b.work)) !== undefined;
  const asked = (spec: TaskSpec) => {
    // These depend on the task that held the key before.
    const unique = spec.unique && {
      ...spec.unique,
      since: undefined,
      due: undefined,
      follows: undefined,
      after: undefined,
      // A stored task that replaces others may lack it.
      ...(spec.unique.ifTaken === 'replace' && { latestOnly: undefined }),
    };
    // A restart has replaced the submitted payload.
    const own = (a.restarted ?? b.restarted) === undefined ? spec.work : withInput(spec.work, null);
    const work = toComparableWork(hasBlob ? toHashedWork(own) : own);
    // Releases before 2.0 stored a `Date` as its text, and left out an undefined property.
    return toPlainJson(JSON.parse(JSON.stringify({ ...spec, ...ignored, restarted: undefined, work, unique })));
  };
  return isDeepStrictEqual(asked(a), asked(b));
}

/**
 * The error names the key of the stored task, with which a client of the HTTP API encrypts its payload again after a
 * rotation.
 *
 * @throws ReeveError `task_exists`
 */
export async function requireSameTask(
  session: Session,
  { taskId, spec, stored }: NewTask & { readonly stored: TaskSpec },
  options: CallOptions,
): Promise<void> {
  if (await isSameTask([stored, spec], LargeValues.of(session), options)) return;
  const { encryptionKeyId } = stored;
  const advice = 'Omit the id to submit a new task, or rerun the existing one with "reeve tasks retry".';
  throw new ReeveError(
    { code: 'task_exists', taskId, ...(encryptionKeyId !== undefined && { encryptionKeyId }), advice },
    `Task ${taskId} already exists with a different spec.`,
  );
}

/** Whether one of the payloads is in a blob, and both have the same value. */
async function isSameLargeInput(
  works: readonly [Work, Work],
  values: LargeValues,
  options: CallOptions,
): Promise<boolean> {
  if (!works.some(findPayloadBlob)) return false;
  const [aBytes, bBytes] = works.map((work) => findPayloadBlob(work)?.bytes ?? measureJson(readInput(work)));
  if (aBytes !== bBytes) return false;
  const load = (work: Work) => {
    const blob = findPayloadBlob(work);
    return blob === undefined ? JSON.parse(JSON.stringify(readInput(work) ?? null)) : values.load(blob, options);
  };
  const [a, b] = await Promise.all(works.map(load));
  return isDeepStrictEqual(a, b);
}

/** Replaces the payload with its hash, which is the same whether it is inline or in a blob. */
export function toHashedWork(work: Work): Work {
  return withInput(work, findPayloadBlob(work)?.sha256 ?? hashBlob(JSON.stringify(readInput(work) ?? null)));
}

/** Compares the plaintext, which differently encrypted payloads may share. Without their keys, they count as different. */
async function isSamePlaintext(works: readonly Work[], values: LargeValues, options: CallOptions): Promise<boolean> {
  const decrypt = async (work: Work) => {
    const blob = findPayloadBlob(work);
    const whole = blob === undefined ? work : withInput(work, await values.load(blob, options));
    if (whole.kind === 'command') return whole;
    const stored = JSON.parse(JSON.stringify(whole)) as typeof whole;
    return { ...stored, payload: await decryptPayload(values.keyring, stored) };
  };
  const plain = await Promise.all(works.map(decrypt)).catch(ignoreCodes('encryption_key_missing'));
  return plain !== undefined && isDeepStrictEqual(plain[0], plain[1]);
}
