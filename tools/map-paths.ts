/** A path that a document names and the repository does not have. */
export type DeadPath = { readonly path: string; readonly line: number };

/** Words in backticks are paths when they begin with one of these folders, or are a file at the root. */
const PATH_LIKE = /^(?:(?:packages|apps|test|tools|docs|\.ci)(?:\/[\w.-]+)*\/?|[\w.-]+\.(?:md|json|ts|yaml))$/;

/** Finds the paths named in backticks that `exists` does not know. */
export function deadPaths(markdown: string, exists: (path: string) => boolean): DeadPath[] {
  return dead(markdown, /`([^`]+)`/g, (word) => PATH_LIKE.test(word) && !exists(word));
}

/** Finds the relative links, with their anchors, that `exists` rejects. */
export function deadLinks(markdown: string, exists: (link: string) => boolean): DeadPath[] {
  return dead(markdown, /\]\(([^)\s]+)/g, (target) => !/^[a-z]+:/.test(target) && !exists(target));
}

/** The anchor that GitHub gives a heading. */
export function anchorFor(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');
}

/** The anchors of all headings outside fenced blocks. */
export function anchorsIn(markdown: string): Set<string> {
  const headings = markdown.replace(/^```.*?^```/gms, '').matchAll(/^#{1,6} +(.+)$/gm);
  return new Set([...headings].map(([, heading = '']) => anchorFor(heading)));
}

/** Returns the matches of `pattern` outside fenced blocks whose target does not exist. */
function dead(markdown: string, pattern: RegExp, isDead: (path: string) => boolean): DeadPath[] {
  const found: DeadPath[] = [];
  let fenced = false;
  for (const [index, text] of markdown.split('\n').entries()) {
    if (text.startsWith('```')) fenced = !fenced;
    if (fenced) continue;
    for (const [, path = ''] of text.matchAll(pattern)) if (isDead(path)) found.push({ path, line: index + 1 });
  }
  return found;
}
