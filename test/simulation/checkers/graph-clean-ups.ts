/* Generated workflows: a hand-written clean-up runs in each run that needs it, and no retry passes it silently. */

import { type Graph, type GraphNode, isWait, listUpstream, mayFail } from '../workloads/graph-shape.ts';
import { hasOpenUndo } from './graph-open-undos.ts';
import { endOf, hasBegun, hasStarted, type Subject, startOf, startsWithin } from './graph-runs.ts';
import type { Run } from './task.ts';

/** Checks the outermost workflow. */
export function* checkCleanUps(graph: Graph, subject: Subject): Generator<string> {
  const { nodes } = graph;
  for (const node of nodes.filter((one) => one.run !== 'succeeded' && !isWait(one))) {
    yield* checkReports(node, subject);
    // Only the model knows whether these are needed.
    const isOptional = (one: GraphNode) => one.run === 'failed' || one.when !== undefined || mayFail(graph, one);
    if ([node, ...listUpstream(graph, node)].some(isOptional)) continue;
    const before = nodes.filter(({ name, kind }) => node.after.includes(name) && kind === 'task');
    yield* checkRuns(
      node,
      before.filter(({ run }) => run === 'succeeded'),
      subject,
    );
  }
}

function listRuns({ name }: GraphNode, { stepRuns }: Subject): readonly Run[] {
  return ['', '0', '1'].flatMap((item) => stepRuns.get(`/${name}#${item}`) ?? []);
}

function* checkReports(node: GraphNode, subject: Subject): Generator<string> {
  let since = 0;
  for (const call of subject.calls.filter(({ method }) => method === 'retry')) {
    if (call.error !== undefined) continue;
    if (call.isFresh === true || call.fromStep === node.name) since = call.end?.position ?? 0;
    if (call.cleanUps === undefined) continue;
    const runs = listRuns(node, subject).filter(startsWithin(since, call.end?.position ?? 0));
    const isNamed = call.cleanUps.includes(node.name);
    const hasRun = runs.some((run) => hasBegun(run) && endOf(run) < startOf(call));
    if (hasRun && !isNamed) yield `a retry passed the clean-up ${node.name} silently`;
    if (isNamed && !listRuns(node, subject).some((run) => startOf(run) < (call.end?.position ?? 0)))
      yield `a retry named the clean-up ${node.name}, which never ran`;
  }
}

/** Both `finished` and `unsuccessful` are needed in a run that ends without the success of a dependency. */
function* checkRuns(node: GraphNode, before: readonly GraphNode[], subject: Subject): Generator<string> {
  const { root, calls } = subject;
  for (const [at, run] of root.runs.entries()) {
    const isDuring = startsWithin(startOf(run), endOf(run));
    const { outcome } = run.status ?? {};
    if ((outcome !== 'failed' && outcome !== 'cancelled') || !hasStarted(run)) continue;
    if (calls.some((call) => call.isForced && isDuring(call))) continue;
    // Starting over would repeat the work that an undo inside it has left in place.
    if (hasOpenUndo(node, { path: '', position: startOf(run) }, subject)) continue;
    const isNeeded = before.some(
      (other) =>
        !listRuns(other, subject).some((one) => one.status?.outcome === 'succeeded' && startOf(one) < endOf(run)),
    );
    if (isNeeded && !listRuns(node, subject).some(isDuring))
      yield `run ${at + 1} did not run the clean-up ${node.name}`;
  }
}
