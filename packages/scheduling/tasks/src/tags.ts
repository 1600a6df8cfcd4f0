/** What people find a task by: names with a value each, such as `{ customer: '42' }`. */
export type Tags = Readonly<Record<string, string>>;

/** The most tags that one task has. */
export const TAGS_MAX = 16;
/** What a tag is made of, for messages. */
export const TAG_RULE =
  'a name and a value, such as customer=42: letters, digits, ".", "_", "-", at most 64, then 1 to 256 characters';

const TAG_NAME = /^[A-Za-z0-9._-]{1,64}$/;
const TAG_VALUE = /^[^\p{Cc}\u2028\u2029]{1,256}$/u;

/** Whether a task may have this tag. */
export function isTag(name: string, value: unknown): value is string {
  return TAG_NAME.test(name) && typeof value === 'string' && TAG_VALUE.test(value);
}

/** The tags of a task that another one has submitted: its own, and those of its parent as far as there is room. */
export function tagsWithin(parent: Tags, own: Tags = {}): Tags {
  const inherited = Object.entries(parent).filter(([name]) => !Object.hasOwn(own, name));
  const room = Math.max(0, TAGS_MAX - Object.keys(own).length);
  return sortTags([...Object.entries(own), ...inherited.slice(0, room)]);
}

/** In one order, whoever writes them: the same tags are the same bytes. */
export function sortTags(tags: readonly (readonly [string, string])[]): Tags {
  return Object.fromEntries(tags.toSorted(([a], [b]) => (a < b ? -1 : 1)));
}
