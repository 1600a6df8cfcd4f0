import { type MissingRole, missingRole } from '@reeve/access';
import { unreachable as never } from '@reeve/base';
import { ClientError } from '@reeve/client';
import { TaskStoreError } from '@reeve/task-store';
import { RecordError } from '@reeve/tasks';
import { supersededError } from '../families/retry-errors.ts';
import { ReeveError, type ReeveFacts } from '../reeve-error.ts';

/**
 * Converts errors from the client and the store into `ReeveError`s.
 *
 * @param role the role that the caller needs, which is advised even if the refused operation needs less
 */
export function translateError(error: unknown, connect: string, root = '/reeve', role?: string): unknown {
  const missing = missingRole(error, root, role);
  if (missing !== undefined) return notAuthorized(error, missing);
  if (error instanceof TaskStoreError) return fromStore(error);
  if (error instanceof ClientError) return fromClient(error, connect);
  if (error instanceof RecordError)
    return refused(error, 'A different version of Reeve may have written it. Use that version or a newer one.');
  return error;
}

function unreachable(connect: string, cause: ClientError): ReeveError {
  const advice = adviceFor(cause.facts.reason ?? '');
  return new ReeveError({ code: 'unreachable', connect, advice }, `Cannot reach a coordinator at ${connect}.`, {
    cause,
  });
}

function adviceFor(reason: string): string {
  if (reason.startsWith('TLS')) return `The server is reachable, but ${reason}.`;
  const [, name] = /\b(?:ENOTFOUND|EAI_AGAIN) (\S+)/.exec(reason) ?? [];
  if (name !== undefined) return `Cannot resolve host name "${name}".`;
  if (/closed the connection|has no leader|ECONNRESET|EPIPE/.test(reason)) {
    return (
      'The server is reachable but opens no session. It may require TLS, have no quorum or disk space, or have ' +
      'reached its connection limit (maxClientCnxns). Check its log.'
    );
  }
  return 'Start one with "reeve up", or set its address with the `connect` option or REEVE_CONNECT.';
}

function authenticationFailed(connect: string, cause: ClientError): ReeveError {
  const advice = 'Credentials come from REEVE_AUTH, the `auth` option, or --auth on the command line.';
  const message = `Authentication with the coordinator at ${connect} failed: ${cause.facts.reason ?? cause.message}`;
  return new ReeveError({ code: 'refused', reason: cause.code, advice }, message, { cause });
}

function notAuthorized(cause: unknown, { message, advice }: MissingRole): ReeveError {
  return new ReeveError({ code: 'refused', reason: 'no_auth', advice }, message, { cause });
}

function fromStore(error: TaskStoreError): ReeveError {
  const { facts } = error;
  const restate = (own: ReeveFacts) => new ReeveError(own, error.message, { cause: error });
  switch (facts.code) {
    case 'task_unknown':
    case 'task_not_finished':
    case 'task_not_resumable':
    case 'key_taken':
      return restate({ code: facts.code, taskId: facts.taskId });
    case 'task_superseded':
      return supersededError(facts.by ?? facts.taskId, error.message, { cause: error });
    case 'retry_in_doubt':
      return restate({ code: 'task_unknown', taskId: facts.taskId, reason: facts.code });
    case 'not_initialised':
    case 'roles_required':
      return restate({ code: 'not_initialised' });
    case 'data_not_migrated':
      return restate({ code: 'not_initialised', reason: facts.code });
    case 'spec_too_large':
    case 'spec_invalid':
    case 'task_id_invalid':
      return restate({ code: 'invalid_task', taskId: facts.taskId });
    case 'namespace_unknown':
    case 'namespace_deleting':
    case 'namespace_full':
      return restate({ code: facts.code });
    case 'uniques_missing':
    case 'notices_missing':
    case 'task_contended':
    case 'stream_unreadable':
    case 'data_newer':
    case 'migration_blocked':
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
      return authenticationFailed(connect, error);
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
