/** Filter fields whose values are times. */
export const TIME_NAMES: ReadonlySet<string> = new Set(['since', 'until', 'finishedSince', 'finishedUntil']);
