/** The coordinator process: configuration, logging, startup and shutdown. */

export { requireClosed } from '@reeve/server';
export type { TlsFiles } from './client-endpoint.ts';
export { parseConfigText, type TextOptions } from './config-text.ts';
export { CoordinatorError, type CoordinatorFacts } from './coordinator-error.ts';
export {
  type FileOptions,
  type RunningCoordinator,
  type RunOptions,
  readConfiguredFiles,
  runCoordinator,
  type StandaloneOptions,
} from './run-coordinator.ts';
