import type { Approval, ApprovalRun, Violation } from '../history.ts';

/** A call that has lost its reply finds its own signal, and reports a duplicate. */
const isAccepted = ({ answer }: Approval) => answer === 'accepted' || answer === 'duplicate';

/** Checks which signals the runs of workflows have accepted and received. The id of a signal starts with its run. */
export function* checkApprovals(runs: readonly ApprovalRun[]): Generator<Violation> {
  for (const { taskId, run, needed, approvals, received } of runs) {
    const fail = (rule: string, message: string) => ({ rule, taskId, message: `run ${run}: ${message}` });
    const accepted = approvals.filter(isAccepted);
    for (const { name } of accepted.filter((one) => one.name !== 'approve'))
      yield fail('signal-not-refused', `accepted ${name}, which no step can receive`);
    const own = approvals.filter(({ id, name }) => name === 'approve' && id.startsWith(`${run} `));
    const sent = own.filter((one) => accepted.includes(one));
    // An earlier id that was refused then is a new signal when it is sent again, and ends a step like any other.
    const earlier = runs.flatMap((other) => (other.taskId === taskId && other.run < run ? other.approvals : []));
    const isNew = ({ id }: Approval) => !earlier.some((one) => one.id === id && isAccepted(one));
    const current = [...new Set(accepted.filter(isNew).map(({ id }) => id))];
    if (own.length >= needed && own.every(({ answer }) => answer !== undefined) && current.length < needed)
      yield fail('signal-refused', `accepted ${current.length} approvals for ${needed} steps`);
    if (received === undefined) continue;
    for (const id of received.filter((one) => !current.includes(one as string)))
      yield fail('signal-stale', `received ${String(id)}, which was not accepted in this run`);
    if (new Set(received).size < needed) yield fail('signal-twice', `${needed} steps received ${received.join(', ')}`);
    for (const { id, wait } of sent) {
      const item = Number(/\[(\d+)]/.exec(wait ?? '')?.[1] ?? 0);
      if (wait !== undefined && received[item] !== id) yield fail('answer-lost', `${wait} did not receive ${id}`);
    }
  }
}
