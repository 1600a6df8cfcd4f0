import { messageOf } from '@reeve/base';
import { decodeWorker, type WorkerRecord } from '@reeve/tasks';

/** A worker's registration. If it cannot be decoded, `record` is absent and `problem` has the reason. */
export interface WorkerAnnouncement {
  readonly record?: WorkerRecord;
  readonly problem?: string;
}

/** A worker that joined, changed or left, as printed by `reeve workers --watch`. */
export interface WorkerChange extends WorkerAnnouncement {
  readonly kind: 'joined' | 'changed' | 'left';
  readonly workerId: string;
  /** Milliseconds since the epoch. */
  readonly at: number;
}

/** Decodes the znode of a worker. Never throws. */
export function decodeWorkerAnnouncement(data: Buffer | null): WorkerAnnouncement {
  try {
    return { record: decodeWorker(data) };
  } catch (error) {
    return { problem: messageOf(error) };
  }
}
