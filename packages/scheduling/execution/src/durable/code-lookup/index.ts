/** Answers the engine's questions about the handler's code, from stack traces and syntax. The engine imports only this file. */
export {
  captureTrace,
  enterHandler,
  findPlace,
  findQueuedSite,
  findRoute,
  findSurroundings,
  isInParallelBranch,
  preloadScripts,
  type Surroundings,
  type Trace,
} from './call-place.ts';
export { assignsOutside } from './catch-blocks.ts';
export type { CallPlace, Route } from './reported-site.ts';
