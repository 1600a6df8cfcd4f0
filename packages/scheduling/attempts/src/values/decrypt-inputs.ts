import { decryptRecord, type Keys, type NodeCipher } from '@reeve/sdk-core/encryption';
import { isWorkflow, type JournalEntry } from '@reeve/tasks';
import { isEncrypted } from '@reeve/tasks/encrypted';
import { UNDOING_ENTRY } from '@reeve/tasks/journal';
import type { AttemptSpec } from '../attempt/attempt-spec.ts';

/** Decrypts the payload and the checkpoint in a spec, once they are downloaded. @throws ReeveError `decryption_failed` */
export function decryptInputs(spec: AttemptSpec, cipher: NodeCipher): void {
  const { work, checkpoint } = spec;
  const decrypt = (value: unknown) => (isEncrypted(value) ? cipher.decryptValue(value) : value);
  if (work.kind === 'handler') {
    // The literals in a workflow's definition are encrypted one by one.
    const payload = isWorkflow(spec)
      ? JSON.parse(JSON.stringify(work.payload), (_, part) => decrypt(part))
      : decrypt(work.payload);
    spec.work = { kind: 'handler', handler: work.handler, payload };
  }
  if (checkpoint !== undefined) checkpoint.state = decrypt(checkpoint.state);
  spec.cipher = cipher;
}

/** @throws ReeveError `encryption_key_missing`, `decryption_failed` */
export async function decryptEntry(keys: Keys | undefined, entry: JournalEntry): Promise<JournalEntry> {
  const decrypted = await decryptRecord(keys, entry, 'throw');
  // This value is Reeve's own, and has the error that ends the task.
  return entry.name === UNDOING_ENTRY
    ? { ...decrypted, value: await decryptRecord(keys, entry.value, 'throw') }
    : decrypted;
}
