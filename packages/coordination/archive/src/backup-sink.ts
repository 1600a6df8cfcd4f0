import { once } from 'node:events';
import { open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Writable } from 'node:stream';
import { messageOf } from '@reeve/base';
import { nodeDisk } from '@reeve/storage';
import { ArchiveError, isSystemError } from './archive-error.ts';

export interface BackupSink {
  write(bytes: Buffer): Promise<void>;
}

/** Writes a file atomically and durably, through a temporary file. */
export async function writeToFile<T>(file: string, work: (sink: BackupSink) => Promise<T>): Promise<T> {
  const temporary = `${file}.${process.pid}.tmp`;
  try {
    const result = await writeTemporary(temporary, work);
    await rename(temporary, file);
    await nodeDisk.syncDirectory(dirname(file));
    return result;
  } catch (error) {
    await rm(temporary, { force: true });
    if (!isSystemError(error)) throw error;
    throw new ArchiveError({ code: 'file_unwritable', file, reason: messageOf(error) }, { cause: error });
  }
}

// Mode 0600, because a backup contains ACL-protected data and the session secret.
async function writeTemporary<T>(file: string, work: (sink: BackupSink) => Promise<T>): Promise<T> {
  const handle = await open(file, 'w', 0o600);
  try {
    const result = await work({ write: (bytes) => handle.writeFile(bytes) });
    await handle.sync();
    return result;
  } finally {
    await handle.close();
  }
}

/** An output stream, and a signal that is aborted when its reader goes away. */
export interface BackupStream {
  readonly stream: Writable;
  readonly signal: AbortSignal;
}

/** Writes to a stream with backpressure. */
export function streamSink({ stream, signal }: BackupStream): BackupSink {
  return {
    async write(bytes) {
      signal.throwIfAborted();
      if (!stream.write(bytes)) await once(stream, 'drain', { signal });
    },
  };
}
