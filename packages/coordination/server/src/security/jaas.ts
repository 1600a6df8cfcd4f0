/** A login module entry and its options. */
export interface LoginModule {
  readonly name: string;
  readonly options: ReadonlyMap<string, string>;
}

/** A syntax error in a JAAS file. */
export interface JaasFault {
  readonly line: number;
  readonly reason: string;
}

/** Parses a JAAS file (`Section { Module flag option=value …; … };`) into the modules of each section. */
export function parseJaas(text: string): ReadonlyMap<string, readonly LoginModule[]> | JaasFault {
  const reader = new TokenReader(tokenize(text));
  const sections = new Map<string, readonly LoginModule[]>();
  while (reader.hasMore) {
    const name = reader.take();
    const modules = parseSection(reader);
    if (reader.fault !== undefined) return reader.fault;
    sections.set(name, modules);
  }
  return sections;
}

const flags: ReadonlySet<string> = new Set(['required', 'requisite', 'sufficient', 'optional']);

function parseSection(reader: TokenReader): readonly LoginModule[] {
  const modules: LoginModule[] = [];
  reader.expect('{');
  while (!reader.takeIf('}')) {
    const name = reader.take();
    const flag = reader.take();
    if (!flags.has(flag.toLowerCase())) reader.fail(`${name} must be followed by one of ${[...flags].join(', ')}`);
    const options = parseOptions(reader);
    if (reader.fault !== undefined) return modules;
    modules.push({ name, options });
  }
  reader.expect(';');
  return modules;
}

function parseOptions(reader: TokenReader): ReadonlyMap<string, string> {
  const options = new Map<string, string>();
  while (reader.fault === undefined && !reader.takeIf(';')) {
    const name = reader.take();
    reader.expect('=');
    options.set(name, reader.take());
  }
  return options;
}

interface Token {
  readonly text: string;
  readonly line: number;
  readonly kind: 'word' | 'sign';
}

/** Matches comments, quoted strings, punctuation and words. Any other character becomes an unexpected token. */
const TOKEN = /\/\/.*|\/\*[\s\S]*?\*\/|"((?:[^"\\]|\\[\s\S])*)"|([{};=])|((?:(?!\/\/|\/\*)[^\s{};="])+)|(\S)/g;

function tokenize(text: string): readonly Token[] {
  const tokens: Token[] = [];
  let line = 1;
  let counted = 0;
  for (const { index, 1: quoted, 2: sign, 3: word, 4: other } of text.matchAll(TOKEN)) {
    line += text.slice(counted, index).split('\n').length - 1;
    counted = index;
    if (quoted !== undefined) tokens.push({ text: quoted.replace(/\\([\s\S])/g, '$1'), line, kind: 'word' });
    else if (word !== undefined) tokens.push({ text: word, line, kind: 'word' });
    else if (sign !== undefined || other !== undefined) tokens.push({ text: sign ?? other ?? '', line, kind: 'sign' });
  }
  return tokens;
}

class TokenReader {
  /** The first error. */
  fault: JaasFault | undefined;
  readonly #tokens: readonly Token[];
  #next = 0;

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens;
  }

  get hasMore(): boolean {
    return this.#next < this.#tokens.length && this.fault === undefined;
  }

  /** Consumes a word. */
  take(): string {
    const token = this.#tokens[this.#next];
    if (token?.kind !== 'word') this.fail(`expected a name or value before ${token?.text ?? 'the end of the file'}`);
    this.#next += 1;
    return token?.text ?? '';
  }

  /** Consumes the next token if it is `sign`. Returns `true` after an error, so that loops terminate. */
  takeIf(sign: string): boolean {
    if (this.fault !== undefined) return true;
    const token = this.#tokens[this.#next];
    if (token?.kind !== 'sign' || token.text !== sign) return false;
    this.#next += 1;
    return true;
  }

  expect(sign: string): void {
    if (!this.takeIf(sign)) this.fail(`expected ${sign} before ${this.#describeNext()}`);
  }

  /** Describes the next token for an error message. Never quotes a word, which may be a password. */
  #describeNext(): string {
    const token = this.#tokens[this.#next];
    if (token === undefined) return 'the end of the file';
    return token.kind === 'sign' ? token.text : 'a word';
  }

  fail(reason: string): void {
    const token = this.#tokens[Math.min(this.#next, this.#tokens.length - 1)];
    this.fault ??= { line: token?.line ?? 1, reason };
  }
}
