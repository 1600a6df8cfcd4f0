/**
 * Like `try { return await run(); } finally { onEnd(); }`, in a fraction of the memory: a parent may have tens of thousands
 * of calls open. `onEnd` runs before the caller continues, and must not throw.
 */
export function runThen<T>(run: () => Promise<T>, onEnd: () => void): Promise<T> {
  try {
    const running = run();
    running.then(onEnd, onEnd);
    return running;
  } catch (error) {
    onEnd();
    return Promise.reject(error);
  }
}
