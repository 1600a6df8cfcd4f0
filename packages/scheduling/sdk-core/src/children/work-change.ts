import { isDeepStrictEqual } from 'node:util';
import { measureJson } from '@reeve/base';
import { type FamilyTask, withPredecessorsOf } from '@reeve/task-store';
import { RECORD_BYTES_MAX, type ResumeRequest, type TaskSpec, type Work } from '@reeve/tasks';
import type { NodeKeyring } from '../encryption/node-cipher.ts';
import { encryptSpec } from '../encryption/tasks.ts';
import { ReeveError } from '../reeve-error.ts';
import { buildSpec, type TaskRequest } from '../submit/task-request.ts';
import { toHashedWork } from '../values/payload-uploader.ts';
import { withStoredVersions } from '../workflows/workflow-version.ts';

/** Leaves room for the other fields of a spec. */
const WORK_BYTES_MAX = RECORD_BYTES_MAX - 16 * 1024;

/**
 * Returns the payload or command that a child has to get when it resumes, if its parent would now submit another one. The
 * stored one may hold a result that has been undone since.
 *
 * @throws ReeveError `task_not_resumable` if the child cannot get it
 */
export async function planWorkChange(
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
