/** The format of an event's name, for messages. */
export const EVENT_NAME_RULE = '1 to 128 letters, digits, ".", ":", "_" or "-", starting with a letter or digit';

export function isEventName(name: unknown): name is string {
  return typeof name === 'string' && /^[A-Za-z0-9][\w.:-]{0,127}$/.test(name);
}
