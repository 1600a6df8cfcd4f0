import { getHeapStatistics } from 'node:v8';
import { setTimeout } from '@reeve/base/timers';

const DELAY_MS = 5_000;
/** A larger heap belongs to a process with real work, which the collection would interrupt for too long. */
const HEAP_BYTES_MAX = 48 * 1024 * 1024;

/** Returns the garbage of start-up to the system, once. Only the inspector can make V8 compact and shrink its heap. */
export function releaseStartupMemory(): void {
  if (!process.features.inspector) return;
  const release = async () => {
    if (getHeapStatistics().used_heap_size > HEAP_BYTES_MAX) return;
    const { Session } = await import('node:inspector');
    const session = new Session();
    session.connect();
    // Disconnecting within the callback would deadlock.
    session.post('HeapProfiler.collectGarbage', () => setImmediate(() => session.disconnect()));
  };
  setTimeout(() => void release(), DELAY_MS).unref();
}
