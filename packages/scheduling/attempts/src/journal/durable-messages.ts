import type { StepOptions } from '@reeve/sdk-core/handlers';
import type { JournalEntry, RunningStep, StepWait, WaitTerms } from '@reeve/tasks';
import type {
  CleanUpStep,
  JournalAuthor,
  LoadedJournal,
  StepGrant,
  StepHold,
  StepReport,
  WaitConditions,
} from './journal.ts';

/** A durable attempt's request to its worker. Plain data, because it may cross a process boundary. */
export type DurableRequest =
  | { readonly do: 'load'; readonly author?: JournalAuthor | undefined }
  /** Reads the coordinators' clock, and needs no journal. */
  | { readonly do: 'now' }
  | { readonly do: 'record' | 'find_signal'; readonly entry: JournalEntry }
  | { readonly do: 'receive'; readonly entry: JournalEntry; readonly terms?: WaitTerms | undefined }
  /** `id` numbers the waits of the attempt. */
  | { readonly do: 'wait'; readonly id: number; readonly conditions: WaitConditions }
  | { readonly do: 'stop_wait'; readonly id: number }
  /** Answered when the step may be tried, with the value of `Permit.granted`. `id` numbers the permits of the attempt. */
  | ({ readonly do: 'acquire'; readonly id: number; readonly step: string } & Pick<StepOptions, 'keys' | 'cost'>)
  | { readonly do: 'release'; readonly id: number; readonly report?: StepReport | undefined }
  /** See `Permits`. */
  | { readonly do: 'pause_permits'; readonly ids: readonly number[] }
  | { readonly do: 'resume_permits' }
  | { readonly do: 'hold'; readonly hold: StepHold }
  /** Replaces the steps that are shown as running. */
  | { readonly do: 'show_running'; readonly steps: readonly RunningStep[] }
  | { readonly do: 'clean_up'; readonly step?: CleanUpStep | undefined }
  | { readonly do: 'prepare_restart'; readonly payload: unknown }
  /** Answered when the task is cancelled. */
  | { readonly do: 'await_cancel' };

/** The value of the answer to `load`. */
export interface LoadAnswer extends LoadedJournal {
  /** The coordinators' clock. */
  readonly now: number;
  readonly isCancelled: boolean;
}

/** `taken`: the attempt no longer owns the task. `unreadable`: the stored journal is invalid. */
export type DurableAnswer =
  | {
      readonly kind: 'done';
      readonly value?: number | StepGrant | LoadAnswer | JournalEntry | readonly StepWait[] | undefined;
    }
  | { readonly kind: 'taken' }
  /** The blob store is unavailable, so the journal cannot be loaded now, or the payload recorded. Or a key is missing. */
  | { readonly kind: 'suspend'; readonly until: number; readonly missingKeyId?: string }
  | {
      readonly kind: 'refused';
      readonly code: 'step_invalid' | 'step_limit' | 'blob_missing' | 'payload_invalid' | 'restart_refused';
      readonly message: string;
    }
  | { readonly kind: 'unreadable'; readonly message: string };
