import { isTag, TAGS_MAX, type Tags, type TaskId, type TaskSpec } from '@reeve/tasks';
import { searchable } from './payload-text.ts';

/** Delimits the parts, and never occurs within one. */
const DELIMITER = '\n';
/** The prefix for each kind of link to another task. No tag starts with these. */
const LINKS = { parent: '^', retryOf: '~' } as const satisfies Partial<Record<keyof TaskSpec, string>>;
/** The prefix of the fairness key. */
const TENANT = '@';
const CHILD_KEY = '#';
const PREFIXES = [TENANT, CHILD_KEY, ...Object.values(LINKS)];

/** A link to another task: its parent, or the task that it retries. */
export type TaskLink = keyof typeof LINKS;
const LINK_NAMES = Object.keys(LINKS) as readonly TaskLink[];

/** Encodes a task's tags, links and keys as one search text, which is empty if it has none. */
export function encodeTags(spec: Pick<TaskSpec, 'tags' | 'fairnessKey' | 'childKey' | TaskLink>): string {
  // Records written by other clients may contain invalid tags.
  const all = Object.entries(spec.tags ?? {}).filter(([name, value]) => isTag(name, value));
  const texts = all.slice(0, TAGS_MAX).map(([name, value]) => `${name}=${value}`);
  for (const link of LINK_NAMES) if (spec[link] !== undefined) texts.push(`${LINKS[link]}${spec[link]}`);
  if (spec.fairnessKey !== undefined) texts.push(encodeTenant(spec.fairnessKey).slice(1, -1));
  if (spec.childKey !== undefined) texts.push(`${CHILD_KEY}${JSON.stringify(spec.childKey)}`);
  return texts.length === 0 ? '' : `${DELIMITER}${texts.join(DELIMITER)}${DELIMITER}`;
}

/** Returns the substring that matches this tag. */
export function encodeTag(name: string, value: string): string {
  return `${DELIMITER}${name}=${value}${DELIMITER}`;
}

/** Returns the substring that matches a link to this task. */
export function encodeLink(link: TaskLink, taskId: string): string {
  return `${DELIMITER}${LINKS[link]}${taskId}${DELIMITER}`;
}

/** Returns the substring that matches this fairness key. JSON escapes any delimiter in it. */
export function encodeTenant(fairnessKey: string): string {
  return `${DELIMITER}${TENANT}${JSON.stringify(fairnessKey)}${DELIMITER}`;
}

/** The links, and the prefixes of the other parts. */
const MARKUP = /\n(?:[\^~].*|[@#])/g;

/** Whether a lower-case word occurs in the tags, the fairness key or the child key. */
export function labelsContain(text: string, word: string): boolean {
  const lower = searchable(text);
  return lower.includes(word) && lower.replace(MARKUP, DELIMITER).includes(word);
}

export function decodeTags(text: string): Tags {
  const isTagText = (one: string) => one !== '' && !PREFIXES.some((prefix) => one.startsWith(prefix));
  const texts = text.split(DELIMITER).filter(isTagText);
  return Object.fromEntries(texts.map((one) => [one.slice(0, one.indexOf('=')), one.slice(one.indexOf('=') + 1)]));
}

export function decodeChildKey(text: string): string | undefined {
  const part = text.split(DELIMITER).find((one) => one.startsWith(CHILD_KEY));
  return part && (JSON.parse(part.slice(1)) as string);
}

/** Whether a search text has a link of this kind. */
export function hasLink(text: string, link: TaskLink): boolean {
  return text.includes(encodeAnyLink(link));
}

/** Returns the id of the linked task. */
export function decodeLink(text: string, link: TaskLink): TaskId | undefined {
  return text
    .split(DELIMITER)
    .find((part) => part.startsWith(LINKS[link]))
    ?.slice(1) as TaskId | undefined;
}

/** Returns the substring that matches every link of this kind. */
export function encodeAnyLink(link: TaskLink): string {
  return `${DELIMITER}${LINKS[link]}`;
}
