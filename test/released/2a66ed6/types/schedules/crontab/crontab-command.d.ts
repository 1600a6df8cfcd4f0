export interface CrontabCommand {
    readonly line: string;
    readonly stdin?: string;
}
export interface CrontabWork {
    readonly argv: readonly string[];
    readonly shell?: string;
}
export declare function readCrontabCommand(text: string): CrontabCommand;
export declare function toWork({ line, stdin }: CrontabCommand, shell: string): CrontabWork;
