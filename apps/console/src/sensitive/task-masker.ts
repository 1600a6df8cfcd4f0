import { isRecord } from '@reeve/base';
import type { FollowedEvent, ScheduleReport, TaskReport, TaskSteps } from '@reeve/sdk';
import {
  type BlobReference,
  type KeyPath,
  MASK,
  maskValue,
  type TaskMasks,
  type TaskSpec,
  type TaskStatus,
} from '@reeve/tasks';

/** The fields of errors, attempts and tries that hold text from a handler. */
const TEXT_FIELDS: ReadonlySet<string> = new Set(['message', 'stack', 'log', 'note', 'stdout', 'stderr']);
/** The fields that hold an error's own properties, such as a response body. */
const PROPERTY_FIELDS: ReadonlySet<string> = new Set(['fields', 'errorProperties']);
const LAST_ERROR = /(?<=; last error: ).*/s;

/** `whole` stands for a value that no path describes. */
type ValueKind = keyof TaskMasks | 'whole';

/**
 * Masks the views of one task. Its handler's texts, step results, signals and stream chunks are masked as a whole. They can hold a
 * value in any form, such as a card number in a model's answer, or the result of a deleted child in an error.
 */
export class TaskMasker {
  /** How often it has changed a value, a reference or a text. */
  changes = 0;
  readonly #masks: Readonly<Record<ValueKind, readonly KeyPath[]>>;
  readonly #text: string;

  /** @param text replaces the texts */
  constructor(masks: TaskMasks, text = MASK) {
    this.#text = text;
    this.#masks = { ...masks, whole: [[]] };
  }

  maskValue(value: unknown, of: ValueKind): unknown {
    const masked = maskValue(value, this.#masks[of]);
    if (masked !== value) this.changes += 1;
    return masked;
  }

  maskText(text: string): string {
    if (text === '') return text;
    this.changes += 1;
    return this.#text;
  }

  maskReport(report: TaskReport): TaskReport {
    const { spec, status, retry, published, attempts, progress } = report;
    // Drop the hashes of logged lines, with which a reader could confirm a guess of a masked value.
    const { logged: _, ...retried } = retry ?? {};
    return {
      ...report,
      spec: this.#maskSpec(spec),
      attempts: this.maskTexts(attempts),
      ...(status && { status: this.maskStatus(status) }),
      ...(retry && { retry: this.maskTexts(retried as typeof retry) }),
      ...(progress && { progress: this.maskTexts(progress) }),
      ...(published !== undefined && { published: this.maskValue(published, 'published') }),
    };
  }

  maskStatus({ result, resultBlob, ...rest }: TaskStatus): TaskStatus {
    return {
      ...this.maskTexts(rest),
      ...(result !== undefined && { result: this.maskValue(result, 'result') }),
      ...(resultBlob && { resultBlob: this.#maskBlob(resultBlob, 'result') }),
    };
  }

  maskSteps({ entries, signals }: TaskSteps): TaskSteps {
    return {
      entries: entries.map(({ value, valueBlob, signal, ...rest }) => ({
        ...this.maskTexts(rest),
        ...(value !== undefined && { value: this.maskValue(value, 'whole') }),
        ...(valueBlob && { valueBlob: this.#maskBlob(valueBlob, 'whole') }),
        ...(signal && { signal: this.#maskPayload(signal, 'whole') }),
      })),
      signals: signals.map((signal) => this.#maskPayload(signal, 'whole')),
    };
  }

  maskStepTexts({ entries, signals }: TaskSteps): TaskSteps {
    return {
      entries: entries.map(({ value, signal, ...rest }) => ({
        ...this.maskTexts(rest),
        ...(value !== undefined && { value }),
        ...(signal && { signal }),
      })),
      signals,
    };
  }

  maskEvent(event: FollowedEvent): FollowedEvent {
    if (event.type === 'chunk') return { ...event, value: this.maskValue(event.value, 'whole') };
    if (event.type === 'published') return { ...event, value: this.maskValue(event.value, 'published') };
    if (event.type !== 'finished' || event.result === undefined) return event;
    return { ...event, result: this.maskValue(event.result, 'result') };
  }

  /** The primary quotes the last error when it pauses a schedule. */
  maskSchedule(report: ScheduleReport): ScheduleReport {
    const { task, last, paused, reason } = report;
    const maskQuote = (text: string) => text.replace(LAST_ERROR, (quote) => this.maskText(quote));
    return {
      ...report,
      task: this.#maskSpec(task),
      ...(last?.finishedAt !== undefined && { last: this.maskTexts(last) }),
      ...(paused?.reason !== undefined && { paused: { ...paused, reason: maskQuote(paused.reason) } }),
      ...(reason && { reason: { ...reason, message: maskQuote(reason.message) } }),
    };
  }

  /** Masks the texts at any depth of a record that holds no payload or result. */
  maskTexts<T>(record: T): T {
    if (Array.isArray(record)) return record.map((item) => this.maskTexts(item)) as T;
    if (!isRecord(record)) return record;
    const members = Object.entries(record).map(([key, member]) => {
      if (typeof member === 'string') return [key, TEXT_FIELDS.has(key) ? this.maskText(member) : member];
      return [key, PROPERTY_FIELDS.has(key) ? this.#maskLeaves(member) : this.maskTexts(member)];
    });
    return Object.fromEntries(members) as T;
  }

  #maskLeaves(value: unknown): unknown {
    if (Array.isArray(value)) return value.map((item) => this.#maskLeaves(item));
    if (isRecord(value))
      return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, this.#maskLeaves(member)]));
    return typeof value === 'string' || typeof value === 'number' ? this.maskText(String(value)) : value;
  }

  #maskSpec<Spec extends Pick<TaskSpec, 'work'>>(spec: Spec): Spec {
    return spec.work.kind === 'command' ? spec : { ...spec, work: this.#maskPayload(spec.work, 'payload') };
  }

  #maskPayload<T extends { readonly payload?: unknown; readonly payloadBlob?: BlobReference }>(
    holder: T,
    of: ValueKind,
  ): T {
    const { payload, payloadBlob } = holder;
    return {
      ...holder,
      ...(payload !== undefined && { payload: this.maskValue(payload, of) }),
      ...(payloadBlob && { payloadBlob: this.#maskBlob(payloadBlob, of) }),
    };
  }

  /** Masks a blob's preview, which is the start of the value, and its hash, which could confirm a guess. */
  #maskBlob(blob: BlobReference, of: ValueKind): BlobReference {
    if (this.#masks[of].length === 0) return blob;
    this.changes += 1;
    return { id: MASK, bytes: blob.bytes, sha256: MASK, preview: MASK };
  }
}
