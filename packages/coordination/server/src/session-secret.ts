import { createHmac, randomBytes } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ignoreCodes, messageOf } from '@reeve/base';
import { SESSION_SECRET_FILE, StorageError } from '@reeve/storage';
import { type SessionId, sessionIdOf } from '@reeve/wire';

const SECRET_BYTES = 32;
const PASSWORD_BYTES = 16;

/**
 * Loads the key that session passwords are derived from, or creates it at the first start with mode 0600. Deriving the
 * passwords lets sessions survive a restart without storing them.
 */
export async function sessionSecret(directory: string): Promise<Buffer> {
  const path = join(directory, SESSION_SECRET_FILE);
  try {
    const known = await readFile(path).catch(ignoreCodes('ENOENT'));
    if (known?.length === SECRET_BYTES) return known;
    const fresh = randomBytes(SECRET_BYTES);
    replaceSessionSecret(directory, fresh);
    return fresh;
  } catch (error) {
    throw new StorageError({ code: 'directory_unusable', directory, reason: messageOf(error) }, { cause: error });
  }
}

/** Durably stores a key. A learner stores the leader's, so that a session can be resumed on any member. */
export function replaceSessionSecret(directory: string, secret: Buffer): void {
  const path = join(directory, SESSION_SECRET_FILE);
  writeFileSync(`${path}.tmp`, secret, { mode: 0o600, flush: true });
  renameSync(`${path}.tmp`, path);
}

/** Derives a session's password from its id with an HMAC. */
export function sessionPassword(secret: Buffer, session: SessionId): Buffer {
  return createHmac('sha256', secret).update(session).digest().subarray(0, PASSWORD_BYTES);
}

/**
 * Returns the first session id for this run. As in ZooKeeper, it combines the member id in the top byte (0 when
 * standalone) with the time, which leaves room for 65536 sessions per millisecond.
 */
export function firstSessionId(nowMs: number, member: number): SessionId {
  const high = (Math.floor(nowMs / 0x10000) % 0x1000000) + (member % 0x100) * 0x1000000;
  const low = (nowMs % 0x10000) * 0x10000;
  return sessionIdOf(high, low);
}
