import { messageOf } from '@reeve/base';
import { decodeWorker, type WorkerRecord } from '@reeve/tasks';

/** What a worker says of itself; missing when that cannot be read, `problem` then says why. */
export interface WorkerAnnouncement {
  readonly record?: WorkerRecord;
  readonly problem?: string;
}

/** Somebody who comes, changes or goes, as `reeve workers --watch` tells it. */
export interface WorkerChange extends WorkerAnnouncement {
  readonly kind: 'joined' | 'changed' | 'left';
  readonly workerId: string;
  /** Milliseconds since the epoch. */
  readonly at: number;
}

/** Reads what the znode of a worker holds. */
export function decodeWorkerAnnouncement(data: Buffer | null): WorkerAnnouncement {
  try {
    return { record: decodeWorker(data) };
  } catch (error) {
    return { problem: messageOf(error) };
  }
}
