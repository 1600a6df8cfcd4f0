/** Validates a znode path. Returns `undefined` if it is valid, or a clause to follow the path in an error message. */
export function validatePath(path: string): string | undefined {
  if (path.length <= PLAIN_LENGTH_MAX && PLAIN_PATH.test(path)) return undefined;
  if (path.length === 0) return 'must not be empty';
  if (path.charCodeAt(0) !== SLASH) return 'must start with /';
  if (path.length === 1) return undefined;
  if (path.charCodeAt(path.length - 1) === SLASH) return 'must not end with /';
  return validateSegments(path, 0);
}

/** Like `validatePath`, but checks only the last segment. The parent must be known to exist. */
export function validateLastSegment(path: string): string | undefined {
  let slash = path.length - 1;
  while (slash >= 0 && path.charCodeAt(slash) !== SLASH) slash -= 1;
  // The parent of `//x` would otherwise pass as the root.
  if (slash > 0 && path.charCodeAt(slash - 1) === SLASH) return validateSegments(path, 0);
  return path === '/' ? undefined : validateSegments(path, slash);
}

/**
 * Like `validatePath`, for a sequential create. The path may end with `/`, in which case the suffix is the whole name.
 */
export function validateSequentialPath(path: string): string | undefined {
  return validatePath(`${path}1`);
}

/** Returns the parent of a valid path other than `/`. */
export function parentPath(path: string): string {
  const slash = path.lastIndexOf('/');
  return slash === 0 ? '/' : path.slice(0, slash);
}

/** Returns the last segment of a valid path. */
export function baseName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

/** Joins a parent path, which may be `/`, and a child name. */
export function childPath(parent: string, name: string): string {
  return parent === '/' ? `/${name}` : `${parent}/${name}`;
}

const SLASH = 47;
const DOT = 46;
/** Most paths. Matching is several times faster than the loop, but needs stack space for each segment. */
const PLAIN_PATH = /^(?:\/[\w-]+)+$/;
const PLAIN_LENGTH_MAX = 1_000;

/** @param slash the index of the slash before the first segment to check */
function validateSegments(path: string, slash: number): string | undefined {
  let start = slash + 1;
  for (let i = start; i <= path.length; i += 1) {
    const character = i === path.length ? SLASH : path.charCodeAt(i);
    if (character === SLASH) {
      const fault = validateSegment(path, start, i);
      if (fault !== undefined) return fault;
      start = i + 1;
    } else if (isForbidden(character)) {
      return `contains an invalid character (U+${character.toString(16).padStart(4, '0')} at index ${i})`;
    }
  }
  return undefined;
}

function validateSegment(path: string, start: number, end: number): string | undefined {
  const length = end - start;
  if (length === 0) return 'must not contain an empty segment (//)';
  if (path.charCodeAt(start) !== DOT || length > 2) return undefined;
  if (length === 1 || path.charCodeAt(start + 1) === DOT) return 'must not contain a relative segment (. or ..)';
  return undefined;
}

// The ranges that ZooKeeper's `PathUtils.validatePath` rejects: controls, surrogates, private use and specials.
function isForbidden(character: number): boolean {
  if (character > 0x1f && character < 0x7f) return false;
  return (
    character <= 0x1f ||
    (character >= 0x7f && character <= 0x9f) ||
    (character >= 0xd800 && character <= 0xf8ff) ||
    (character >= 0xfff0 && character <= 0xffff)
  );
}

/** Whether `path` is `root` or lies below it. */
export function isWithin(path: string, root: string): boolean {
  return root === '/' || path === root || path.startsWith(`${root}/`);
}

/** A Reeve extension: `getData` of this path returns how many bytes of znodes the ensemble accepts, in decimal. */
export const CAPACITY_PATH = '/zookeeper/capacity';

/** A Reeve extension: `getData` of this path returns what the server guarantees beyond ZooKeeper, one name per line. */
export const FEATURES_PATH = '/zookeeper/features';
