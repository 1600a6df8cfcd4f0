import type { CronFieldCollection } from 'cron-parser';

const SECOND_MS = 1_000;
const MINUTE_S = 60;
const HOUR_S = 3_600;
const DAY_MS = 86_400_000;
const WEEK = 7;

/**
 * Returns a function that finds the first match after a wall-clock time and before `end`. It uses arithmetic, because
 * the parser library creates a date for every candidate and is a hundred times slower.
 */
export function createMatcher(fields: CronFieldCollection, end: number): (wall: number) => number | undefined {
  const [isDay, timeFrom] = [createDayMatcher(fields), createTimeMatcher(fields)];
  return (wall) => {
    const from = (Math.floor(wall / SECOND_MS) + 1) * SECOND_MS;
    let day = Math.floor(from / DAY_MS) * DAY_MS;
    const time = isDay(new Date(day)) ? timeFrom((from - day) / SECOND_MS) : undefined;
    if (time !== undefined) return day + time * SECOND_MS;
    do day += DAY_MS;
    while (day < end && !isDay(new Date(day)));
    return day < end ? day + (timeFrom(0) as number) * SECOND_MS : undefined;
  };
}

/** Finds the first matching time of day at or after a time, both in seconds since midnight. */
function createTimeMatcher({ hour, minute, second }: CronFieldCollection): (time: number) => number | undefined {
  const [hours, minutes, seconds] = [hour.values, minute.values, second.values] as const;
  const [firstMinute, firstSecond] = [minutes[0] as number, seconds[0] as number];
  return (time) => {
    const [atHour, atMinute] = [Math.floor(time / HOUR_S), Math.floor(time / MINUTE_S) % MINUTE_S];
    if (hours.some((value) => value === atHour)) {
      const start = atHour * HOUR_S;
      const next = minutes.some((value) => value === atMinute) && seconds.find((value) => value >= time % MINUTE_S);
      if (typeof next === 'number') return start + atMinute * MINUTE_S + next;
      const later = minutes.find((value) => value > atMinute);
      if (later !== undefined) return start + later * MINUTE_S + firstSecond;
    }
    const later = hours.find((value) => value > atHour);
    return later === undefined ? undefined : later * HOUR_S + firstMinute * MINUTE_S + firstSecond;
  };
}

/** If both day fields are restricted, either may match. */
function createDayMatcher({ month, dayOfMonth, dayOfWeek }: CronFieldCollection): (day: Date) => boolean {
  const months = new Set<unknown>(month.values);
  const dates = new Set<unknown>(dayOfMonth.values);
  const weekdays = new Set(dayOfWeek.values.filter((value) => typeof value === 'number').map((value) => value % WEEK));
  /** `5L`: the last Friday of the month. */
  const lastOnes = new Set(
    dayOfWeek.values.map(String).flatMap((text) => (text.endsWith('L') ? [parseInt(text, 10) % WEEK] : [])),
  );
  const { nthDay } = dayOfWeek;
  return (day) => {
    if (!months.has(day.getUTCMonth() + 1)) return false;
    const [date, weekday] = [day.getUTCDate(), day.getUTCDay()];
    const isLast = (days: number) => new Date(day.getTime() + days * DAY_MS).getUTCMonth() !== day.getUTCMonth();
    const isDate = () => dates.has(date) || (dates.has('L') && isLast(1));
    const isWeekday = () =>
      (weekdays.has(weekday) && (nthDay <= 0 || Math.ceil(date / WEEK) === nthDay)) ||
      (lastOnes.has(weekday) && isLast(WEEK));
    if (dayOfMonth.isWildcard) return dayOfWeek.isWildcard || isWeekday();
    return isDate() || (!dayOfWeek.isWildcard && isWeekday());
  };
}
