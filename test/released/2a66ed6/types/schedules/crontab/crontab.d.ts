import { type CrontabWork } from './crontab-command.ts';
export interface CrontabOptions {
    readonly timeZone: string;
    readonly form?: CrontabForm | undefined;
    readonly prefix?: string | undefined;
}
export type CrontabForm = "user" | "system";
export interface CrontabSchedule {
    readonly line: number;
    readonly name: string;
    readonly cron: string;
    readonly timeZone: string;
    readonly spreadMs: number;
    readonly command: string;
    readonly user?: string;
    readonly task: CrontabWork & {
        readonly cwd?: string;
        readonly env?: Readonly<Record<string, string>>;
    };
}
export interface CrontabRemark {
    readonly line: number;
    readonly text: string;
    readonly reason: string;
}
export interface Crontab {
    readonly form: CrontabForm;
    readonly schedules: readonly CrontabSchedule[];
    readonly leftOut: readonly CrontabRemark[];
    readonly wrong: readonly CrontabRemark[];
}
export declare function readCrontab(text: string, options: CrontabOptions): Crontab;
