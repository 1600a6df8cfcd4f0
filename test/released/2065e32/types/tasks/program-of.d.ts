import type { Work } from './task.ts';
export declare function programOf({ argv, shell }: Extract<Work, {
    readonly kind: "command";
}>): string;
