import type { AttemptOptions } from '../../tasks/index.ts';
import type { Handler } from '../handlers/handler.ts';
import type { HandlerDefaults, SubmitOptions } from './submit-options.ts';
export declare function mergeDefaults<T extends SubmitOptions>(defaults: HandlerDefaults | undefined, options: T): T;
export declare function toAttemptOptions(defaults: HandlerDefaults): AttemptOptions;
export declare function checkHandler(handler: Handler, name: string): void;
