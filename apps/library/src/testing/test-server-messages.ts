/** The test server's only command-line argument, as JSON. */
export interface TestServerOptions {
  /** Absolute paths of handler modules. */
  readonly handlers: readonly string[];
}

/** The test server's message to the test. */
export type FromTestServer =
  | { readonly kind: 'ready'; readonly connect: string }
  | { readonly kind: 'failed'; readonly message: string };
