/* The syntax of sensitive paths. It has no imports, because runner processes load it. */

/** Replaces a sensitive value. It is distinctive, so that the console can refuse a payload that contains it. */
export const MASK = '[reeve:masked]';

/** Matches every key of an object and every item of an array. */
export const ANY_KEY = '*';

/** Maximum number of paths of a handler or task. */
export const SENSITIVE_PATHS_MAX = 32;
const PATH_CHARACTERS_MAX = 200;
const EXAMPLE = 'Example: ["card", "user.email"].';

/** Sensitive paths by handler name. */
export type Declarations = Readonly<Record<string, readonly string[]>>;

export interface PathProblem {
  readonly message: string;
  readonly advice: string;
}

/** Returns the first problem in the option `sensitive`. A malformed path would match nothing, and so expose its value. */
export function findPathProblem(paths: unknown): PathProblem | undefined {
  if (!Array.isArray(paths) || paths.some((path) => typeof path !== 'string'))
    return { message: '"sensitive" must be a list of paths.', advice: EXAMPLE };
  if (paths.length > SENSITIVE_PATHS_MAX) {
    const message = `"sensitive" can have at most ${SENSITIVE_PATHS_MAX} paths; got ${paths.length}.`;
    return { message, advice: 'Name a common parent: a path covers everything below it.' };
  }
  for (const path of paths as readonly string[]) {
    const advice = adviseOn(path);
    if (advice !== undefined)
      return { message: `Invalid sensitive path ${JSON.stringify(path.slice(0, PATH_CHARACTERS_MAX))}.`, advice };
  }
  return undefined;
}

function adviseOn(path: string): string | undefined {
  const keys = path.split('.');
  if (path.length > PATH_CHARACTERS_MAX) return `Use at most ${PATH_CHARACTERS_MAX} characters.`;
  if (/[[\]]/.test(path) || keys.some((key) => /^\d+$/.test(key)))
    return 'Leave out indexes: "items.card" covers every item. For any key of an object, write "*".';
  if (keys[0] === '$' || path.startsWith('/'))
    return `Begin with a key of the payload, and join keys with dots. ${EXAMPLE}`;
  if (path.includes(',')) return `List each path separately. ${EXAMPLE}`;
  if (keys.some((key) => key !== ANY_KEY && key.includes(ANY_KEY)))
    return '"*" stands for one whole key, as in "accounts.*.iban".';
  if (keys.some((key) => key === '' || key !== key.trim() || /[\p{Cc}\p{Cs}]/u.test(key)))
    return `Join keys with single dots, without spaces around them. ${EXAMPLE}`;
  return undefined;
}
