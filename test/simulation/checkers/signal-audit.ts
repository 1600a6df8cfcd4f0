import type { Commit, Violation } from '../history.ts';

const SIGNAL = /^\/reeve\/signals\/[^/]+\/([^/]+)\/(?:[^~]+|~answer)~/;
/** The receipt is with the task that the sender has named, also if the signal goes to a nested workflow. */
const RECEIPT = /^\/reeve\/signals\/[^/]+\/([^/]+)\/~[\w-]{22}$/;
const LOG = '/reeve/signal-audit';
/** The log keeps this many entries of the SDK. */
const KEPT = 200;

/** Every signal has exactly one entry in the audit log, in the order of sending. */
export function* checkSignalAudit(commits: readonly Commit[]): Generator<Violation> {
  const changes = commits.flatMap((commit) => commit.changes);
  const listCreated = ({ changes: own }: Commit, pattern: RegExp) =>
    own.flatMap(({ op, path }) => (op === 'create' && pattern.exec(path)?.[1]) || []);
  // The primary only passes on signals that were sent before.
  const sent = commits
    .filter(({ changes: [first] }) => first?.path !== '/reeve/primary')
    .flatMap((commit) => listCreated(commit, SIGNAL).map(() => listCreated(commit, RECEIPT)[0]))
    .slice(-KEPT);
  const log = changes.findLast(({ op, path }) => op === 'set_data' && path === LOG)?.data;
  const { entries = [] } = (log ?? {}) as { readonly entries?: readonly { readonly taskId: string }[] };
  if (entries.map(({ taskId }) => taskId).join() === sent.toReversed().join()) return;
  yield { rule: 'signal-audit', message: `the ${entries.length} audit entries differ from the ${sent.length} signals` };
}
