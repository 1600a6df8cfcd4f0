import type { HandlerReport, ReleaseGroup, ReleaseReport, ReleaseSeverity } from './release-report.ts';
import { SEVERITIES, toGroupKey, type Verdict } from './verdict.ts';

const EXAMPLES_MAX = 3;
/** Per handler. Further verdicts join a group of their kind, because step names and errors may differ for every task. */
const GROUPS_MAX = 20;
const HANDLERS_MAX = 1_000;
const OTHER_HANDLERS = '(other handlers)';
const KINDS = Object.keys(SEVERITIES);
const SINGULARS: Readonly<Record<string, string>> = { are: 'is', have: 'has', replay: 'replays' };

interface Group {
  readonly verdict: Verdict;
  readonly examples: string[];
  count: number;
  /** Whether some of its tasks have another message than the first. */
  isMixed: boolean;
}

/** Groups the verdicts of any number of tasks in bounded memory. */
export class ReportBuilder {
  readonly #handlers = new Map<string, Map<string, Group>>();
  #ignored = 0;

  ignore(): void {
    this.#ignored += 1;
  }

  add({ handler, taskId }: { readonly handler: string; readonly taskId: string }, verdict: Verdict): void {
    const name = this.#handlers.has(handler) || this.#handlers.size < HANDLERS_MAX ? handler : OTHER_HANDLERS;
    const groups = this.#handlers.getOrInsertComputed(name, () => new Map());
    const ownKey = toGroupKey(verdict);
    const key = groups.has(ownKey) || groups.size < GROUPS_MAX ? ownKey : verdict.kind;
    const group = groups.getOrInsert(key, { verdict, examples: [], count: 0, isMixed: false });
    group.count += 1;
    group.isMixed ||= verdict.message !== group.verdict.message;
    if (group.examples.length < EXAMPLES_MAX) group.examples.push(taskId);
  }

  build(): ReleaseReport {
    const handlers = [...this.#handlers]
      .map(([handler, groups]) => toHandlerReport(handler, [...groups.values()]))
      .sort((a, b) => (a.handler < b.handler ? -1 : 1));
    const groups = handlers.flatMap((handler) => handler.groups);
    const countOf = (wanted: ReleaseSeverity) => sumCounts(groups.filter(({ severity }) => severity === wanted));
    const [findings, unchecked] = [countOf('finding'), countOf('unchecked')];
    const outcome = findings > 0 ? 'findings' : unchecked > 0 ? 'incomplete' : 'passed';
    return { outcome, tasks: sumCounts(groups), findings, unchecked, ignored: this.#ignored, handlers };
  }
}

function toHandlerReport(handler: string, unsorted: readonly Group[]): HandlerReport {
  const groups = unsorted
    .map(toGroup)
    .sort((a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind) || b.count - a.count);
  return { handler, tasks: sumCounts(groups), groups };
}

function toGroup({ verdict: { kind, message }, count, examples, isMixed }: Group): ReleaseGroup {
  const text = count === 1 ? message.replace(/^\w+/, (verb) => SINGULARS[verb] ?? verb) : message;
  const mixedText = kind === 'pinned' ? 'are pinned to other releases' : `${text} (or similar)`;
  return { kind, severity: SEVERITIES[kind], message: isMixed ? mixedText : text, count, examples };
}

function sumCounts(groups: readonly ReleaseGroup[]): number {
  return groups.reduce((sum, { count }) => sum + count, 0);
}
