import type { TaskSpec } from '../tasks/index.ts';
export declare const PAYLOAD_TEXT_MAX = 1024;
export declare function payloadSearchText({ work }: Pick<TaskSpec, "work">): string;
export declare function searchable(text: string): string;
