/** Answers the engine's questions about the handler's code, from stack traces and syntax. Nothing else imports the other files. */
export {
  type CallPlace,
  captureTrace,
  enterHandler,
  findPlace,
  findSurroundings,
  type Surroundings,
} from './call-place.ts';
export { assignsOutside } from './catch-blocks.ts';
