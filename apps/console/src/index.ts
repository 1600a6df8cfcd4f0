/** The web console and the HTTP API. */
export type { Gateway } from './http/gateway.ts';
export { type ConsoleOptions, type RunningConsole, runConsole } from './run-console.ts';
export { deriveSharedSecret } from './shared-secret.ts';
