/** Answers the engine's questions about the handler's code, from stack traces and syntax. The engine imports only this file. */
export {
  type CallPlace,
  captureTrace,
  enterHandler,
  findPlace,
  findQueuedSite,
  findSurroundings,
  preloadScripts,
  type Surroundings,
} from './call-place.ts';
export { assignsOutside } from './catch-blocks.ts';
