import type { Schedule, ScheduleRule } from './schedule.ts';
export type NextTick = (after: number) => number | undefined;
export declare function compileRule(schedule: Schedule): NextTick;
export declare function ruleText({ cron, everyMs, phaseMs, timeZone: zone, spreadMs, from, except }: ScheduleRule): string;
export declare function listRuleWarnings({ cron }: Pick<ScheduleRule, "cron">): readonly string[];
export declare function spreadDelay({ name, spreadMs }: Pick<Schedule, "name" | "spreadMs">): number;
