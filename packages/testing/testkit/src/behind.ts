/**
 * Wraps `target` so that `hook` runs after each call of one async method, before the caller sees the result. A test
 * uses this to act at an exact point of a race.
 */
export function behind<T extends object>(target: T, method: keyof T, hook: (...args: unknown[]) => unknown): T {
  return new Proxy(target, {
    get(_target, name) {
      const value: unknown = Reflect.get(target, name, target);
      if (typeof value !== 'function') return value;
      if (name !== method) return value.bind(target);
      return async (...args: unknown[]) => {
        const answer: unknown = await value.apply(target, args);
        await hook(...args);
        return answer;
      };
    },
  });
}
