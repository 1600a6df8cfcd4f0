import type { ReleaseGroupKind, ReleaseSeverity } from './release-report.ts';

/** The result for one task. `message` continues a plural count. */
export interface Verdict {
  readonly kind: ReleaseGroupKind;
  readonly message: string;
}

/** In the order of the report. */
export const SEVERITIES: Readonly<Record<ReleaseGroupKind, ReleaseSeverity>> = {
  unchanged: 'ok',
  not_begun: 'ok',
  pinned: 'ok',
  new_call: 'finding',
  change_missing: 'finding',
  ends_early: 'finding',
  step_skipped: 'finding',
  signal_dropped: 'finding',
  would_fail: 'finding',
  hangs: 'finding',
  child_changed: 'finding',
  undo_unreached: 'finding',
  payload_refused: 'finding',
  handler_missing: 'finding',
  handler_not_durable: 'finding',
  call_skipped: 'note',
  throws_later: 'note',
  served_elsewhere: 'note',
  advancing: 'note',
  unchecked: 'unchecked',
};

const DETAIL_CHARACTERS_MAX = 300;
/** These name a release or a change, where "v1" and "v2" are different things. */
const EXACT_KINDS: ReadonlySet<ReleaseGroupKind> = new Set(['pinned', 'change_missing']);

/** @param detail may be an error message of any length, with several lines */
export function toVerdict(kind: ReleaseGroupKind, message: string, detail?: string): Verdict {
  if (detail === undefined) return { kind, message };
  const line = detail.slice(0, DETAIL_CHARACTERS_MAX).replaceAll(/\s+/g, ' ').trim();
  return { kind, message: `${message}: ${line}${detail.length > DETAIL_CHARACTERS_MAX ? '…' : ''}` };
}

export function toUnchecked(reason: string): Verdict {
  return toVerdict('unchecked', 'could not be checked', reason);
}

export function toRefusedPayload(problem: string): Verdict {
  return toVerdict('payload_refused', 'have a payload that the new schema refuses', problem);
}

/** Equal for verdicts that differ only in numbers and ids, such as those about the steps of a loop. */
export function toGroupKey({ kind, message }: Verdict): string {
  if (EXACT_KINDS.has(kind)) return `${kind} ${message}`;
  return `${kind} ${message.replaceAll(/\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b|\b[\da-f]{8,}\b|\d+/gi, '#')}`;
}

/** Drops the error message, which may quote a value. A fleet stores the report of its check. */
export function withoutQuotes({ kind, message }: Verdict): Verdict {
  return {
    kind,
    message: kind === 'would_fail' || kind === 'payload_refused' ? message.replace(/: .*/s, '') : message,
  };
}
