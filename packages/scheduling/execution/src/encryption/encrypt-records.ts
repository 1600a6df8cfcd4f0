/* What is encrypted in the records of an attempt. Codes, names and times stay readable, because masters decide with them. */

import { abortError } from '@reeve/attempts/attempt/attempt-result';
import { classifyRecord } from '@reeve/run-log';
import type { NodeCipher } from '@reeve/sdk-core/encryption';
import type { AttemptResult, ErrorDetail, FamilyEntry, JournalEntry, TaskError } from '@reeve/tasks';
import { isStepEntry, PAYLOAD_ENTRY } from '@reeve/tasks/journal';

/** The record of a cancelled task names its canceller after these words. */
const CANCELLED = abortError('cancelled').message;

export function encryptResult(result: AttemptResult, cipher: NodeCipher): AttemptResult {
  if (result.kind === 'failed')
    return result.wake === undefined ? { ...result, error: encryptError(result.error, cipher) } : result;
  return result.result === undefined ? result : { ...result, result: cipher.encryptValue(result.result) };
}

export function encryptError(error: TaskError, cipher: NodeCipher): TaskError {
  const { message, stack, steps, hosts } = error;
  const lead = message.startsWith(CANCELLED) ? CANCELLED : '';
  return {
    ...encryptDetail({ ...error, message: '' }, cipher),
    message: lead + cipher.encryptText(message.slice(lead.length)),
    ...(stack !== undefined && { stack: cipher.encryptText(stack) }),
    ...(steps && { steps: encryptOutcomes(steps, cipher) }),
    ...(hosts && { hosts: encryptOutcomes(hosts, cipher) }),
  };
}

export function encryptEntry(entry: JournalEntry, cipher: NodeCipher): JournalEntry {
  const { value, error, failedTries, lastTry, signal } = entry;
  // Reeve's other entries hold positions and names, which the plan of a retry reads.
  const isOwn = isStepEntry(entry) || entry.name === PAYLOAD_ENTRY || classifyRecord(entry).type === 'failure';
  const encryptLog = <Try extends { readonly log?: string }>(one: Try): Try =>
    one.log === undefined ? one : { ...one, log: cipher.encryptText(one.log) };
  const tries = failedTries?.map((one) => ({
    ...encryptLog(one),
    error: encryptDetail(one.error, cipher),
    ...(one.stack !== undefined && { stack: cipher.encryptText(one.stack) }),
    ...(one.fields && { fields: { ...cipher.encryptValue(one.fields) } }),
  }));
  return {
    ...entry,
    ...(value !== undefined && isOwn && { value: cipher.encryptValue(value) }),
    ...(error && { error: encryptError(error, cipher) }),
    ...(tries && { failedTries: tries }),
    ...(lastTry && { lastTry: encryptLog(lastTry) }),
    ...(signal?.payload !== undefined && { signal: { ...signal, payload: cipher.encryptValue(signal.payload) } }),
  };
}

export function encryptFamilyEntry(entry: FamilyEntry, cipher: NodeCipher): FamilyEntry {
  if (entry.kind === 'halt' && entry.cause !== undefined) return { ...entry, cause: encryptError(entry.cause, cipher) };
  // The hash of a short list would let a reader guess its items.
  if (entry.kind === 'list' && entry.digest !== undefined)
    return { ...entry, digest: cipher.encryptText(entry.digest) };
  if (entry.kind === 'end') return encryptMessage(entry, cipher);
  if (entry.kind !== 'failure') return entry;
  return {
    ...encryptMessage(entry, cipher),
    ...(entry.diagnostics && { diagnostics: cipher.encryptValue(entry.diagnostics) }),
  };
}

function encryptDetail<Detail extends ErrorDetail>(detail: Detail, cipher: NodeCipher): Detail {
  const { cause, errors } = detail;
  return {
    ...encryptMessage(detail, cipher),
    ...(cause && { cause: encryptDetail(cause, cipher) }),
    ...(errors && { errors: errors.map((member) => encryptDetail(member, cipher)) }),
  };
}

function encryptOutcomes<Outcome extends { readonly message?: string }>(
  outcomes: Readonly<Record<string, Outcome>>,
  cipher: NodeCipher,
): Record<string, Outcome> {
  return Object.fromEntries(Object.entries(outcomes).map(([name, one]) => [name, encryptMessage(one, cipher)]));
}

function encryptMessage<T extends { readonly message?: string }>(record: T, cipher: NodeCipher): T {
  return record.message === undefined ? record : { ...record, message: cipher.encryptText(record.message) };
}
