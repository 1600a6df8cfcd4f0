import { type ScopeOptions } from '@nestjs/common';
import { type HandlerParts } from '../index.ts';
import type { QueueWorkerSettings } from './module-options.ts';
export interface ProcessorOptions extends Pick<ScopeOptions, "scope"> {
    readonly name?: string;
}
export interface ProcessOptions extends Omit<HandlerParts<unknown, unknown, unknown>, "run" | "isolate"> {
    readonly durable?: boolean;
}
export interface ProcessorMetadata {
    readonly processor: {
        readonly queue: string;
        readonly settings: QueueWorkerSettings;
    } | undefined;
    readonly methods: ReadonlyMap<string, ProcessOptions>;
}
export declare const TASK_CONTEXT: string;
export declare function InjectReeve(): PropertyDecorator & ParameterDecorator;
export declare function Processor(queue?: string | ProcessorOptions, settings?: QueueWorkerSettings): ClassDecorator;
export declare function Process(options?: string | ProcessOptions): MethodDecorator;
export declare function readMetadata(prototype: object | null): ProcessorMetadata;
