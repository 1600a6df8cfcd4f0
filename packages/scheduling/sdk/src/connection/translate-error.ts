import { type MissingRole, missingRole } from '@reeve/access';
import { unreachable as never } from '@reeve/base';
import { ClientError } from '@reeve/client';
import { TaskStoreError } from '@reeve/task-store';
import { RecordError } from '@reeve/tasks';
import { ReeveError } from '../reeve-error.ts';

/** What an operation of the SDK rejects with, for whatever went wrong below it. */
export function translateError(error: unknown, connect: string, root = '/reeve'): unknown {
  const missing = missingRole(error, root);
  if (missing !== undefined) return notAllowed(error, missing);
  if (error instanceof TaskStoreError) return fromSchedule(error);
  if (error instanceof ClientError) return fromClient(error, connect);
  if (error instanceof RecordError) return refused(error, 'Another release may have written it: use that, or a newer.');
  return error;
}

/** No coordinator answered, at any of these addresses. */
function unreachable(connect: string, cause: ClientError): ReeveError {
  const advice = adviceOn(cause.facts.reason ?? '');
  return new ReeveError({ code: 'unreachable', connect, advice }, `no coordinator answers at ${connect}`, { cause });
}

function adviceOn(reason: string): string {
  if (reason.startsWith('TLS')) return `One is there, but ${reason}.`;
  const [, name] = /\b(?:ENOTFOUND|EAI_AGAIN) (\S+)/.exec(reason) ?? [];
  if (name !== undefined) return `No address is known for the name "${name}".`;
  if (reason === 'the server closed the connection' || reason === 'the server has no leader yet') {
    return 'One is there, but opens no session: it wants TLS, or has no quorum or no space on its disk; its log says which.';
  }
  return 'Start one with "reeve up", or say where it is with --connect or REEVE_CONNECT.';
}

function notLetIn(connect: string, cause: ClientError): ReeveError {
  const advice = 'Say who you are with the option "auth", with --auth or REEVE_AUTH.';
  const message = `the coordinator at ${connect} does not let you in: ${cause.facts.reason ?? cause.message}`;
  return new ReeveError({ code: 'refused', reason: cause.code, advice }, message, { cause });
}

function notAllowed(cause: unknown, { message, advice }: MissingRole): ReeveError {
  return new ReeveError({ code: 'refused', reason: 'no_auth', advice }, message, { cause });
}

function fromSchedule(error: TaskStoreError): ReeveError {
  const { facts } = error;
  switch (facts.code) {
    case 'task_unknown':
    case 'task_not_finished':
    case 'key_taken':
      return new ReeveError({ code: facts.code, taskId: facts.taskId }, error.message, { cause: error });
    case 'not_initialised':
      return new ReeveError({ code: facts.code }, error.message, { cause: error });
    case 'spec_too_large':
    case 'spec_invalid':
    case 'task_id_invalid':
      return new ReeveError({ code: 'invalid_task', taskId: facts.taskId }, error.message, { cause: error });
    case 'namespace_unknown':
    case 'namespace_deleting':
    case 'namespace_full':
      return new ReeveError({ code: facts.code }, error.message, { cause: error });
    case 'uniques_missing':
    case 'notices_missing':
    case 'task_contended':
    case 'deposed':
    case 'not_initialisable':
      return refused(error);
    default:
      return never(facts);
  }
}

function fromClient(error: ClientError, connect: string): ReeveError {
  switch (error.code) {
    case 'unreachable':
      return unreachable(connect, error);
    case 'auth_failed':
      return notLetIn(connect, error);
    case 'aborted':
    case 'deadline_exceeded':
    case 'invalid_argument':
      return new ReeveError({ code: error.code }, error.message, { cause: error });
    case 'client_closed':
      return new ReeveError({ code: 'closed' }, error.message, { cause: error });
    default:
      return refused(error);
  }
}

function refused(error: ClientError | TaskStoreError | RecordError, advice?: string): ReeveError {
  const facts = { code: 'refused', reason: error.code, ...(advice === undefined ? {} : { advice }) } as const;
  return new ReeveError(facts, error.message, { cause: error });
}
