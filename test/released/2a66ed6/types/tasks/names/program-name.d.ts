import type { Work } from '../records/task.ts';
export declare function programName({ argv, shell }: Extract<Work, {
    readonly kind: "command";
}>): string;
