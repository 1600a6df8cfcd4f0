/** Finds the `catch` and `finally` blocks in JavaScript or TypeScript source. It matches brackets, and parses nothing else. */

interface Range {
  readonly start: number;
  readonly end: number;
}

interface Definition extends Range {
  readonly name: string;
}

export interface CatchBlock extends Range {
  /** `block`: part of a `try` statement. `callback`: an argument of `.catch()` or `.finally()`, or the second of `.then()`. */
  readonly kind: 'block' | 'callback';
  /** The offset of the statement that contains it, or an earlier one. */
  readonly statement: number;
}

export interface CatchBlocks {
  readonly blocks: readonly CatchBlock[];
  /** The definitions of the names that are passed as callbacks, as in `.catch(release)`. */
  readonly namedCallbacks: readonly Range[];
  /** Whether the source uses `.then(onValue, onError)` or `await using`, whose clean-up can leave no frame in a stack trace. */
  readonly hidesCleanUp: boolean;
}

interface Bracket {
  readonly closer: string;
  readonly isTemplate: boolean;
  readonly isThen: boolean;
  kind: CatchBlock['kind'] | undefined;
  start: number;
  statement: number;
  /** The definition that has begun directly inside it. */
  definition?: Omit<Definition, 'end'> | undefined;
}

const COMMENT_OR_STRING = /\/\/.*|\/\*[\s\S]*?\*\/|'(?:[^'\\\n]|\\[\s\S])*'|"(?:[^"\\\n]|\\[\s\S])*"/;
const OPENER = /\.(?:catch|finally|then)\(|\b(?:catch\s*(?:\([^()]*\)\s*)?|finally\s*)\{/;
const DEFINITION = /\b(?:function|const|let|var)\s+([\w$]+)/;
const TOKEN = new RegExp(
  `${COMMENT_OR_STRING.source}|${OPENER.source}|${DEFINITION.source}|\\bawait using\\b|,(?!\\s*\\))|[(){}\`/;]`,
  'g',
);
const TEMPLATE_TEXT = /(?:[^`\\$]+|\\[\s\S]|\$(?!\{))*(`|\$\{|\\?$)/y;
const REGEXP = /(?<=(?:[(,=:[!&|?{};]|=>|\breturn)\s*)\/(?:[^/\\[\n]|\\.|\[(?:[^\]\\\n]|\\.)*\])+\//y;
const NAME = /^\s*(?:[\w$]+\.)*([\w$]+)\s*$/;
const NAME_CHARACTERS_MAX = 200;

/** Returns undefined if the brackets do not match, as may happen with JSX. */
export function findCatchBlocks(text: string): CatchBlocks | undefined {
  const blocks: CatchBlock[] = [];
  const open = [toBracket('', 0)];
  const definitions: Definition[] = [];
  const endDefinition = (bracket: Bracket, end: number) => {
    if (bracket.definition !== undefined) definitions.push({ ...bracket.definition, end });
    bracket.definition = undefined;
  };
  let hidesCleanUp = false;
  TOKEN.lastIndex = 0;
  for (let match = TOKEN.exec(text); match !== null; match = TOKEN.exec(text)) {
    const [token, name] = match;
    const end = TOKEN.lastIndex;
    const inner = open.at(-1) as Bracket;
    if (name !== undefined || token === ';') endDefinition(inner, end);
    if (name !== undefined) inner.definition = { name, start: end };
    else if (token === ')' || token === '}') {
      if (open.pop()?.closer !== token) return undefined;
      const { kind, start, isTemplate } = inner;
      if (kind !== undefined) blocks.push({ kind, start, end, statement: (open.at(-1) as Bracket).statement });
      if (isTemplate) TOKEN.lastIndex = skipTemplateText(text, end, open);
      else if (token === '}') endDefinition(open.at(-1) as Bracket, end);
    } else if (token === '`') TOKEN.lastIndex = skipTemplateText(text, end, open);
    else if (token === '/') TOKEN.lastIndex = skipRegExp(text, match.index);
    else if (token === ';') inner.statement = end;
    else if (token === ',' && inner.isThen) Object.assign(inner, { kind: 'callback', start: end });
    else if (/^[.cf({]/.test(token)) open.push(toBracket(token, end));
    hidesCleanUp ||= token === 'await using' || (token === ',' && inner.isThen);
  }
  const names = listCallbackNames(text, blocks);
  const namedCallbacks = definitions.filter(({ name }) => names.has(name));
  return open.length === 1 ? { blocks, namedCallbacks, hidesCleanUp } : undefined;
}

function toBracket(opener: string, start: number): Bracket {
  const isThen = opener === '.then(';
  const named = opener.startsWith('.') ? 'callback' : 'block';
  return {
    closer: { '(': ')', '{': '}' }[opener.slice(-1)] ?? '',
    isTemplate: opener === '${',
    isThen,
    kind: opener.length > 2 && !isThen ? named : undefined,
    start,
    statement: start,
  };
}

/** Returns the offset after the end of the template, or after the start of its next placeholder, which it adds to `open`. */
function skipTemplateText(text: string, from: number, open: Bracket[]): number {
  TEMPLATE_TEXT.lastIndex = from;
  if (TEMPLATE_TEXT.exec(text)?.[1] === '${') open.push(toBracket('${', TEMPLATE_TEXT.lastIndex));
  return Math.max(from, TEMPLATE_TEXT.lastIndex);
}

function skipRegExp(text: string, slash: number): number {
  REGEXP.lastIndex = slash;
  return REGEXP.test(text) ? REGEXP.lastIndex : slash + 1;
}

function listCallbackNames(text: string, blocks: readonly CatchBlock[]): ReadonlySet<string> {
  const short = blocks.filter(({ kind, start, end }) => kind === 'callback' && end - start <= NAME_CHARACTERS_MAX);
  return new Set(short.flatMap(({ start, end }) => NAME.exec(text.slice(start, end - 1))?.[1] ?? []));
}
