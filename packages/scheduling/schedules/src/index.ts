/** Schedules: cron expressions, time zones, the handling of each tick, and their records. */
export * from './backfill.ts';
export { CalendarError, type CalendarFacts } from './calendar-error.ts';
export * from './codec.ts';
export { type CronExpression, parseCron, parseNewCron } from './cron-expression.ts';
export { nextCronTick } from './cron-tick.ts';
export * from './crontab/crontab.ts';
export { DormantSchedules, type FoundSchedule } from './dormant-schedules.ts';
export * from './failures.ts';
export { parseTime } from './parse-time.ts';
export * from './rule.ts';
export * from './schedule.ts';
export * from './schedule-paths.ts';
export * from './schedule-queue.ts';
export * from './tick-plan.ts';
export * from './tick-task.ts';
export { type TicksRequest, ticksBetween } from './ticks-between.ts';
export { type OffsetAt, timeZone, zoneName } from './time-zone.ts';
