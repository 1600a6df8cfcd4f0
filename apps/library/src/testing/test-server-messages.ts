/** The test server's only command-line argument, as JSON. */
export interface TestServerOptions {
  readonly history: boolean;
  /** Absolute paths of handler modules. */
  readonly handlers: readonly string[];
}

export type FromTestServer =
  { readonly kind: 'ready'; readonly connect: string } | { readonly kind: 'failed'; readonly message: string };
