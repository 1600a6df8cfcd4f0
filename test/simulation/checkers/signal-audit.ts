import type { Commit, Violation } from '../history.ts';

const SIGNAL = /^\/reeve\/signals\/[^/]+\/([^/]+)\/(?:[^~]+|~answer)~/;
const LOG = '/reeve/signal-audit';
/** The log keeps this many entries of the SDK. */
const KEPT = 200;

/** Every signal has exactly one entry in the audit log, in the order of sending. */
export function* checkSignalAudit(commits: readonly Commit[]): Generator<Violation> {
  const changes = commits.flatMap((commit) => commit.changes);
  const sent = changes.flatMap(({ op, path }) => (op === 'create' && SIGNAL.exec(path)?.[1]) || []).slice(-KEPT);
  const log = changes.findLast(({ op, path }) => op === 'set_data' && path === LOG)?.data;
  const { entries = [] } = (log ?? {}) as { readonly entries?: readonly { readonly taskId: string }[] };
  if (entries.map(({ taskId }) => taskId).join() === sent.toReversed().join()) return;
  yield { rule: 'signal-audit', message: `the ${entries.length} audit entries differ from the ${sent.length} signals` };
}
