import { messageOf } from '@reeve/base';
import type { AuthorizeChild } from '@reeve/execution/remote';
import { ReeveError, type ReeveFacts, type TaskRequest } from '@reeve/sdk';
import { ApiError, findOutageTexts } from '../api/api-error.ts';
import type { RequestContext } from '../api/route.ts';
import { authorizeEmit, authorizeTasks } from '../api/tasks/authorize-submit.ts';
import { requireQueueOfTask, requireRight } from '../auth/caller.ts';

/** A child is submitted with the rights of its worker's API key, not with those of the console. */
export function toChildAuthorizer({ state, caller }: Pick<RequestContext, 'state' | 'caller'>) {
  // Not the request's signal, because the submit may outlast the poll that carried it.
  const context = { state, caller, signal: new AbortController().signal };
  const authorize: AuthorizeChild = async (child) => {
    try {
      requireRight(caller, 'submit');
      if ('emit' in child) await authorizeEmit(context, child.emit);
      else if ('task' in child) await authorizeTasks(context, [child.task as TaskRequest]);
      else if (caller.queues !== undefined) {
        // Unlike a submitter, a parent can read the result of the task that it has joined, and cancel it.
        requireQueueOfTask(caller, (await state.reeve.task(child.joined).describe()).spec);
      }
      return undefined;
    } catch (error) {
      const isCoded = error instanceof ApiError || error instanceof ReeveError;
      const { connect: _, ...facts } = (isCoded ? error.facts : { code: 'refused' }) as ReeveFacts;
      const { detail = messageOf(error), ...advice } = findOutageTexts(error) ?? {};
      return { kind: 'failed', facts: { ...facts, ...advice }, message: detail };
    }
  };
  return authorize;
}
