/** The names of one person, such as an address and a subject. The first is shown, and each of them finds the person. */
export type Person = readonly string[];

/** Stands for everyone who signed in with a full-access link, and so names no person. It is stored in the audit log. */
export const LINK_USER_NAME = 'the console';
/** Likewise for a read-only link. */
export const VISITOR_NAME = 'a visitor';

/** Ignores case, because people type addresses either way. */
export function foldName(name: string): string {
  return name.trim().normalize().toLowerCase();
}

export function hasName(person: Person | undefined, names: readonly string[]): boolean {
  return person?.some((own) => names.some((name) => foldName(name) === foldName(own))) === true;
}
