type CleanUp = () => void | Promise<void>;

const pending = new Set<CleanUp>();

/**
 * Runs `cleanUp` when the test file ends, last registered first, whether its tests passed or not. The returned
 * function forgets it, for what has ended by itself.
 */
export function atTestEnd(cleanUp: CleanUp): () => void {
  pending.add(cleanUp);
  return () => pending.delete(cleanUp);
}

/**
 * Runs everything that `atTestEnd` holds, whatever fails: a process that is left behind keeps jest from ending. Done by
 * itself under jest; for scripts that use the testkit without it.
 */
export async function endTest(): Promise<void> {
  const failures: unknown[] = [];
  for (const cleanUp of [...pending].reverse()) {
    pending.delete(cleanUp);
    try {
      await cleanUp();
    } catch (error) {
      failures.push(error);
    }
  }
  if (failures.length > 0) throw failures[0];
}

// Under jest the hook is there as soon as a test file imports us; elsewhere the caller says when it ends.
const { afterAll } = globalThis as { afterAll?: (hook: CleanUp, timeoutMs: number) => void };
afterAll?.(endTest, 30_000);
