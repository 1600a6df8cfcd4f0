/*
 * The edge of encryption in a worker. Its executors and their processes see plaintext. Its session sees only ciphertext,
 * exactly as the session does that a console holds for an HTTP worker.
 */

import type { AttemptRequests } from '@reeve/attempts/attempt/attempt-spec';
import type { DurableAnswer, DurableRequest, LoadAnswer } from '@reeve/attempts/journal/durable-messages';
import { decryptEntry } from '@reeve/attempts/values/decrypt-inputs';
import { messageOf } from '@reeve/base';
import {
  decryptRecord,
  findUnusableKey,
  type Keys,
  type NodeCipher,
  type NodeKeyring,
} from '@reeve/sdk-core/encryption';
import { type ChildAnswer, type ChildRequest, ReeveError } from '@reeve/sdk-core/in-handler';
import type { FamilyRecord, JournalEntry, StreamWrite, TaskId } from '@reeve/tasks';
import { toEncryptedValue } from '@reeve/tasks/encrypted';
import { encryptEntry, encryptError, encryptFamilyEntry } from './encrypt-records.ts';

/** The requests whose answers may have the values or errors of another task. */
const CHILD_READS: ReadonlySet<ChildRequest['do']> = new Set(['finished', 'describe', 'read_step', 'read_waits']);

/** Wraps the requests of a worker that has keys. A task without a key may still have children and signals with one. */
export function encryptRequests(requests: AttemptRequests, keyring: NodeKeyring): AttemptRequests {
  return {
    ...requests,
    save(spec, state) {
      const { cipher, checkpoint } = spec;
      if (cipher === undefined || state === undefined) return requests.save(spec, state);
      return requests.save(spec, cipher.encryptValue(state)).then((answer) => {
        // The session has put the ciphertext there, but an attempt that restarts in another process begins from it.
        if (answer === 'saved' && checkpoint !== undefined) checkpoint.state = state;
        return answer;
      });
    },
    stream: (spec, write) => requests.stream(spec, spec.cipher ? encryptWrite(write, spec.cipher, spec.taskId) : write),
    progress: (spec, { fraction, note }) =>
      requests.progress(spec, { fraction, note: spec.cipher?.encryptText(note) ?? note }),
    output(spec, pieces) {
      const { cipher, taskId } = spec;
      if (cipher === undefined) return requests.output(spec, pieces);
      // The session recognises a repeated line of a workflow by its hash.
      const encrypted = pieces.map((piece) => ({
        ...piece,
        text: cipher.encryptLog(piece.text, piece.replay === 'same text' ? taskId : undefined),
      }));
      requests.output(spec, encrypted);
    },
    journal(spec, request) {
      const answer = requests.journal(spec, spec.cipher ? encryptJournalRequest(request, spec.cipher) : request);
      if (request.do !== 'load' && request.do !== 'receive') return answer;
      return answer.then((given) => decryptJournalAnswer(given, keyring.pin(spec.cipher)));
    },
    child(spec, request) {
      const { cipher } = spec;
      const entries =
        cipher && 'entries' in request && request.entries?.map((entry) => encryptFamilyEntry(entry, cipher));
      const answer = requests.child(spec, entries ? ({ ...request, entries } as ChildRequest) : request);
      if (request.do === 'open_record' && cipher)
        return answer.then((given) => decryptFamilyRecord(given, keyring.pin(cipher)));
      return CHILD_READS.has(request.do)
        ? answer.then((given) => decryptChildAnswer(given, keyring.pin(cipher)))
        : answer;
    },
  };
}

function encryptWrite(write: StreamWrite, cipher: NodeCipher, taskId: TaskId): StreamWrite {
  if (write.kind !== 'chunk' && write.kind !== 'publish') return write;
  // The log of streams recognises a state that a replay publishes again by its hash.
  const scope = write.kind === 'publish' && write.replay !== undefined ? taskId : undefined;
  return { ...write, json: JSON.stringify(toEncryptedValue(cipher, cipher.encrypt(write.json, scope))) };
}

function encryptJournalRequest(request: DurableRequest, cipher: NodeCipher): DurableRequest {
  if ('entry' in request) return { ...request, entry: encryptEntry(request.entry, cipher) };
  if (request.do === 'prepare_restart') return { ...request, payload: cipher.encryptValue(request.payload) };
  if (request.do !== 'clean_up' || request.step === undefined) return request;
  const { name, state, error } = request.step;
  return { ...request, step: { name, state, ...(error && { error: encryptError(error, cipher) }) } };
}

async function decryptJournalAnswer(answer: DurableAnswer, keys: Keys): Promise<DurableAnswer> {
  if (answer.kind !== 'done' || answer.value === undefined) return answer;
  const decrypt = (entry: JournalEntry) => decryptEntry(keys, entry);
  const value = answer.value as LoadAnswer | JournalEntry;
  try {
    if (!('entries' in value)) return { kind: 'done', value: await decrypt(value) };
    return { kind: 'done', value: { ...value, entries: await Promise.all(value.entries.map(decrypt)) } };
  } catch (error) {
    const missingKeyId = findUnusableKey(error);
    if (missingKeyId === undefined) return { kind: 'unreadable', message: messageOf(error) };
    return { kind: 'suspend', until: Date.now(), missingKeyId };
  }
}

async function decryptChildAnswer(answer: ChildAnswer, keys: Keys): Promise<ChildAnswer> {
  try {
    if (answer.kind === 'failed') return await decryptRecord(keys, answer, 'keep');
    return { kind: 'done', value: await decryptRecord(keys, answer.value, 'throw') };
  } catch (error) {
    return {
      kind: 'failed',
      facts: error instanceof ReeveError ? error.facts : { code: 'refused' },
      message: messageOf(error),
    };
  }
}

/** Changes the entries in place, because the record has indexed them. */
async function decryptFamilyRecord(answer: ChildAnswer, keys: Keys): Promise<ChildAnswer> {
  if (answer.kind === 'failed') return answer;
  const entries = [...(answer.value as FamilyRecord).entries];
  const decrypted = await decryptRecord(keys, entries, 'keep');
  for (const [at, entry] of entries.entries()) Object.assign(entry, decrypted[at]);
  return answer;
}
