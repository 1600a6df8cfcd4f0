/** The NestJS integration, `reeve/nestjs`. */
export { type DeclareHandlerOptions, declareHandler, type HandlerDeclaration } from './nestjs/declare-handler.ts';
export {
  InjectReeve,
  Process,
  type ProcessOptions,
  Processor,
  type ProcessorOptions,
  TASK_CONTEXT,
} from './nestjs/decorators.ts';
export type * from './nestjs/module-options.ts';
export { ReeveModule } from './nestjs/reeve-module.ts';
export { ReeveWorkers } from './nestjs/worker-lifecycle.ts';
