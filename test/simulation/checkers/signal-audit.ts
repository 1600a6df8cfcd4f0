import type { Commit, Violation } from '../history.ts';

const SIGNAL = /^\/reeve\/signals\/[^/]+\/([^/]+)\/(?:[^~]+|~answer)~/;
/** The receipt is with the task that the sender has named, also if the signal goes to a nested workflow. */
const RECEIPT = /^\/reeve\/signals\/[^/]+\/([^/]+)\/~[\w-]{22}$/;
export const AUDIT_PAGES = '/reeve/audit-log/pages/';

/** Reduces a page of the audit log to the tasks of its signals. */
export function toSignalPage(text: string): { readonly signalled: readonly string[] } {
  const entries = text.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)));
  return { signalled: entries.flatMap(({ action, about }) => (action === 'task.signal' ? about.id : [])) };
}

/** Every signal has exactly one entry in the audit log, in the order of sending. */
export function* checkSignalAudit(commits: readonly Commit[]): Generator<Violation> {
  const changes = commits.flatMap((commit) => commit.changes);
  const listCreated = ({ changes: own }: Commit, pattern: RegExp) =>
    own.flatMap(({ op, path }) => (op === 'create' && pattern.exec(path)?.[1]) || []);
  // The primary only passes on signals that were sent before.
  const sent = commits
    .filter(({ changes: [first] }) => first?.path !== '/reeve/primary')
    .flatMap((commit) => listCreated(commit, SIGNAL).map(() => listCreated(commit, RECEIPT)[0]));
  // Each write of a page repeats its earlier entries.
  const pages = new Map<string, readonly string[]>();
  for (const { op, path, data } of changes)
    if (op !== 'delete' && path.startsWith(AUDIT_PAGES))
      pages.set(path, (data as ReturnType<typeof toSignalPage>).signalled);
  const entries = [...pages.values()].flat();
  if (entries.join() === sent.join()) return;
  yield { rule: 'signal-audit', message: `the ${entries.length} audit entries differ from the ${sent.length} signals` };
}
