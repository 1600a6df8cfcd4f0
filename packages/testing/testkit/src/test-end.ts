type CleanUp = () => void | Promise<void>;

const pending = new Set<CleanUp>();

/**
 * Runs `cleanUp` after the test file, in reverse order of registration, whether or not the tests passed. The returned
 * function unregisters it.
 */
export function atTestEnd(cleanUp: CleanUp): () => void {
  pending.add(cleanUp);
  return () => pending.delete(cleanUp);
}

/**
 * Runs every registered cleanup, even if some fail, because a leftover process keeps Jest from exiting. Jest calls it
 * automatically; scripts must call it themselves.
 */
export async function endTest(): Promise<void> {
  const failures: unknown[] = [];
  // A cleanup can register another, such as the failure for a process's last log line.
  for (let cleanUp = [...pending].pop(); cleanUp !== undefined; cleanUp = [...pending].pop()) {
    pending.delete(cleanUp);
    try {
      await cleanUp();
    } catch (error) {
      failures.push(error);
    }
  }
  if (failures.length > 0) throw failures[0];
}

// Under Jest, importing the testkit registers the hook.
const { afterAll } = globalThis as { afterAll?: (hook: CleanUp, timeoutMs: number) => void };
afterAll?.(endTest, 30_000);
