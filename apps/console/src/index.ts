/** The web console and the HTTP API. */
export { type ConsoleOptions, type RunningConsole, runConsole } from './run-console.ts';
export { deriveSharedSecret } from './shared-secret.ts';
