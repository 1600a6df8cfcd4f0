import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { readOutboxes } from '@reeve/task-store';
import { listOutboxProblems, type OutboxProblem, type OutboxState } from '@reeve/tasks';

export interface OutboxStatus extends OutboxState {
  readonly problems: readonly OutboxProblem[];
}

export async function listOutboxes(
  { connection, layout }: ReeveSession,
  options: CallOptions,
): Promise<readonly OutboxStatus[]> {
  const states = await connection.run((client, request) => readOutboxes(client, layout, request), options);
  return states.map((state) => ({ ...state, problems: listOutboxProblems(state, Date.now()) }));
}
