/** Schedules: cron expressions, time zones, the handling of each tick, and their records. */
export { CalendarError, type CalendarFacts } from './calendar-error.ts';
export * from './codec.ts';
export { type CronExpression, parseCron } from './cron-expression.ts';
export { nextCronTick } from './cron-tick.ts';
export * from './crontab/crontab.ts';
export * from './due-task.ts';
export * from './failures.ts';
export { parseTime } from './moment.ts';
export * from './places.ts';
export * from './rule.ts';
export * from './schedule.ts';
export * from './schedule-book.ts';
export * from './schedule-store.ts';
export { DormantSchedules, type FoundSchedule } from './sleeping-schedules.ts';
export { type TicksRequest, ticksBetween } from './ticks-between.ts';
export { type OffsetAt, timeZone, zoneName } from './time-zone.ts';
export * from './turn.ts';
