/** A stable error code, plus machine-readable details in subtypes. */
export interface Facts {
  readonly code: string;
}

/**
 * The base class of all errors in Reeve: a stable `code`, machine-readable `facts`, and a message that says what failed
 * and how to fix it.
 *
 * @example
 * throw new CodedError({ code: 'port_in_use', port: 2181 }, 'Port 2181 is in use. Choose another with --port.');
 */
export class CodedError<F extends Facts = Facts> extends Error {
  readonly code: F['code'];
  readonly facts: F;

  constructor(facts: F, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = new.target.name;
    this.code = facts.code;
    this.facts = facts;
  }
}

/** Returns the code of a Reeve or Node.js error, or `undefined` if it has none. */
export function codeOf(error: unknown): string | undefined {
  if (typeof error !== 'object' || error === null || !('code' in error)) return undefined;
  return typeof error.code === 'string' ? error.code : undefined;
}

/** Returns the message of any thrown value. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Returns a `catch` callback that resolves to undefined for errors with these codes, and rethrows the others. */
export function ignoreCodes(...codes: readonly string[]): (error: unknown) => undefined {
  return (error) => {
    if (!codes.includes(codeOf(error) ?? '')) throw error;
  };
}

/** Returns a `catch` callback that resolves to `fallback` for errors with this code, and rethrows the others. */
export function fallBackOn<T>(code: string, fallback: T): (error: unknown) => T {
  return (error) => ignoreCodes(code)(error) ?? fallback;
}

/**
 * Explains the failed import of an optional peer dependency. Put the `import()` itself in the `try` block, which tells an
 * application's bundler that the package may be absent.
 */
export function toMissingPeer(
  error: unknown,
  { name, user }: { readonly name: string; readonly user: string },
): unknown {
  if (!codeOf(error)?.endsWith('MODULE_NOT_FOUND')) return error;
  const message = `${user} needs the package ${name}. Run "npm install ${name}" where Reeve is installed.`;
  return new CodedError({ code: 'package_missing', name }, message, { cause: error });
}
