/** The coordinator process: configuration, logging, startup and shutdown. */
export { CoordinatorError, type CoordinatorFacts } from './coordinator-error.ts';
export {
  configOfFile,
  type FileOptions,
  type RunningCoordinator,
  type RunOptions,
  runCoordinator,
  type StandaloneOptions,
} from './run-coordinator.ts';
export type { TlsFiles } from './secure-place.ts';
