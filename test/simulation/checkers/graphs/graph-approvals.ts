/* Generated workflows: an approval is asked for again only with a reason. The model rejects stale ones. */

import { type Graph, type GraphNode, listUpstream, toUndoName } from '../../workloads/graph-shape.ts';
import { GraphModel, listItems } from './graph-model.ts';
import { endOf, findLatest, type Subject, startOf, startsWithin } from './graph-runs.ts';

export function* checkApprovals(graph: Graph, subject: Subject): Generator<string> {
  const { root, calls, stepRuns } = subject;
  const model = new GraphModel(graph, subject);
  const listRuns = (nodes: readonly GraphNode[], toName = (name: string) => name) =>
    nodes.flatMap((node) => listItems(node).flatMap((item) => stepRuns.get(`/${toName(node.name)}#${item}`) ?? []));
  for (const node of graph.nodes.filter(({ kind }) => kind === 'approval')) {
    const answers = calls.filter(({ wait, error }) => wait === node.name && error === undefined);
    const later = listRuns(graph.nodes.filter(({ after }) => after.includes(node.name)));
    const upstream = listUpstream(graph, node);
    const reasons = [...listRuns(upstream), ...listRuns(upstream, toUndoName)];
    for (const [at, answer] of answers.entries()) {
      const previous = answers[at - 1];
      if (previous === undefined) continue;
      const owner = findLatest(root.runs, startOf(previous));
      // A step is shown as waiting until its worker has taken the answer, so the client may repeat that under the same id.
      if (owner === findLatest(root.runs, startOf(answer))) continue;
      const isBetween = startsWithin(startOf(previous), answer.end?.position ?? startOf(answer));
      // A later step shows that the run has received the earlier answer.
      const isReceived = owner !== undefined && later.some(startsWithin(startOf(previous), endOf(owner)));
      const since = model.findSince(model.findFrame([], startOf(answer)), node);
      if (isReceived && since < startOf(previous) && !reasons.some(isBetween))
        yield `${node.name} waited again, although no step before it was undone or repeated`;
    }
  }
}
