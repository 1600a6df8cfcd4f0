import { isRecord } from '@reeve/base';
import { isEncrypted, TEXT_TOKEN } from '@reeve/tasks/encrypted';
import type { ReportedFinished, ReportedRunning, TurnRequest } from './turn-schemas.ts';

const VALUE_FIELDS: ReadonlySet<string> = new Set(['result', 'save', 'value', 'payload', 'changes']);
const TEXT_FIELDS: ReadonlySet<string> = new Set(['message', 'stack', 'note', 'log', 'text']);
/** Their members have names that the application chooses, and stay readable. */
const NAME_FIELDS: ReadonlySet<string> = new Set(['options', 'tags', 'on', 'cost', 'needs']);

/** Replaces each report that has plaintext of an encrypted task with a failure, so that nothing of it is stored. */
export function dropPlaintext(
  request: TurnRequest,
  isEncryptedTask: (taskId: string, fence: number) => boolean,
): TurnRequest {
  const failures = new Map<string, ReportedFinished>();
  for (const report of [...request.running, ...request.finished]) {
    const field = isEncryptedTask(report.taskId, report.fence) ? findPlaintext(report, '') : undefined;
    if (field !== undefined) failures.set(report.taskId, toFailure(report, field));
  }
  if (failures.size === 0) return request;
  const isClean = ({ taskId }: ReportedRunning) => !failures.has(taskId);
  // A task that is still running stays listed, so that the response tells the worker to stop it.
  const running = request.running.map((report) =>
    isClean(report) ? report : { taskId: report.taskId, fence: report.fence },
  );
  return { ...request, running, finished: [...request.finished.filter(isClean), ...failures.values()] };
}

/** Returns the name of a field with plaintext. */
function findPlaintext(part: unknown, field: string): string | undefined {
  if (part === undefined || part === null || NAME_FIELDS.has(field)) return undefined;
  if (VALUE_FIELDS.has(field))
    return isEncrypted(part) || (field === 'payload' && isEncryptedWorkflow(part)) ? undefined : field;
  if (typeof part === 'string')
    return TEXT_FIELDS.has(field) && part.replace(TEXT_TOKEN, '').trim() !== '' ? field : undefined;
  if (typeof part !== 'object') return undefined;
  for (const [name, member] of Object.entries(part)) {
    const found = findPlaintext(member, name);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** The submit of the child refuses a definition with plain literals, because this session has no keys. */
function isEncryptedWorkflow(payload: unknown): boolean {
  return isRecord(payload) && 'workflow' in payload && (payload.input === undefined || isEncrypted(payload.input));
}

function toFailure({ taskId, fence }: ReportedRunning, field: string): ReportedFinished {
  const message = `The task is encrypted, but its worker reported "${field}" as plaintext. Nothing of that report was stored.`;
  return { taskId, fence, error: { code: 'plaintext_refused', message }, again: 'never' };
}
