import type { ChildAnswer, ChildRequest } from '@reeve/sdk-core/in-handler';
import { type ChildLink, type FamilyEntry, FamilyRecord, type RecordedRun, type TaskId } from '@reeve/tasks';

/** The stored record of one workflow. */
export class FakeRecord {
  readonly entries: FamilyEntry[] = [];
  /** The number of requests that have written only entries. */
  writes = 0;

  open(run: RecordedRun): FamilyRecord {
    return new FamilyRecord(run, JSON.parse(JSON.stringify(this.entries)));
  }

  /** Answers the requests that concern only the record. */
  serve(request: ChildRequest, run: RecordedRun): ChildAnswer | undefined {
    if (request.do === 'open_record') return { kind: 'done', value: this.open(run) };
    if (request.do !== 'record') return undefined;
    this.entries.push(...request.entries);
    this.writes += 1;
    return { kind: 'done' };
  }

  /** Answers the submit of a step. */
  link(
    { mark, entries = [] }: Extract<ChildRequest, { do: 'submit_step' }>,
    { taskId, run, isJoined }: { readonly taskId: string; readonly run: number; readonly isJoined?: boolean },
  ): ChildAnswer {
    const link: ChildLink = {
      kind: 'child',
      key: mark.key,
      taskId: taskId as TaskId,
      run,
      ...(isJoined && { joined: true }),
    };
    this.entries.push(...entries, link);
    return { kind: 'done', value: { taskId, how: isJoined ? 'joined' : 'submitted', link } };
  }
}
