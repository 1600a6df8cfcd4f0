/** The figures by which queues share slots: those of a tenant's tasks in one queue, or those of one ready queue. */
export interface QueueUsage {
  /** Number of tasks that hold a slot. */
  assigned: number;
  /** The sequence number of its last start. */
  servedAs: number;
}

export const UNUSED: Readonly<QueueUsage> = { assigned: 0, servedAs: 0 };

/** Negative if `a` gets the next slot: it holds fewer slots, or as many and has waited longer for its turn. */
export function compareUsage(a: QueueUsage, b: QueueUsage): number {
  return a.assigned - b.assigned || a.servedAs - b.servedAs;
}
