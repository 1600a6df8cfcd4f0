import { MEBIBYTE } from '@reeve/base/units';

interface HeapFacts {
  /** The worker's `--memory`. */
  readonly memoryMaxMb: number | undefined;
  readonly limitBytes: number;
  /** `process.constrainedMemory()`, from which Node.js sizes its heap. Undefined or 0 without a limit. */
  readonly constrainedBytes: number | undefined;
  readonly nodeOptions: string | undefined;
}

/**
 * Returns the heap limit of a runner, or undefined to leave it to Node.js. Node.js takes the soft limit of cgroup
 * version 1 for the hard one, which gives 256 MiB of heap to a container that reserves 128 MiB and may use 8 GiB.
 */
export function chooseHeapMb({
  memoryMaxMb,
  limitBytes,
  constrainedBytes,
  nodeOptions,
}: HeapFacts): number | undefined {
  if (memoryMaxMb !== undefined) return memoryMaxMb;
  if (!constrainedBytes || /--max[-_](old[-_]space|heap)[-_]size/.test(nodeOptions ?? '')) return undefined;
  const heapMb = toDefaultHeapMb(limitBytes);
  return heapMb > toDefaultHeapMb(constrainedBytes) ? heapMb : undefined;
}

/** V8's default for this much memory. */
function toDefaultHeapMb(bytes: number): number {
  const memoryMb = Math.floor(bytes / MEBIBYTE);
  return Math.min(Math.max(Math.floor(memoryMb / 2), 256), memoryMb >= 15 * 1024 ? 4096 : 2048);
}
