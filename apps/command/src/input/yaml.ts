import { changedNumber } from '@reeve/base';
import {
  type Alias,
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  parseAllDocuments,
  type Scalar,
  visit,
  type YAMLMap,
  type YAMLParseError,
} from 'yaml';
import { quote } from '../cli-error.ts';
import type { Parsed } from './task-object.ts';

/**
 * How to read a scalar. `setting`: as YAML types it. `text`: as typed, such as `PORT: 8080`. `data`: as YAML types it, but
 * a number whose digits change is reported. `item`: like `data`, but such a number stays text.
 */
export type ScalarKind = 'setting' | 'text' | 'data' | 'item';

/** One mapping on the way to a scalar. Lists are left out. */
export interface PathSegment {
  readonly key: string;
  /** Follows keys from the same mapping, and returns the value as text; undefined if a key is absent. */
  readonly sibling: (...keys: readonly string[]) => string | undefined;
}

export interface YamlOptions {
  readonly classify: (path: readonly PathSegment[]) => ScalarKind;
  /** Receives warnings, which are phrased to follow the name of the file. */
  readonly warn?: ((warning: string) => void) | undefined;
}

/** Aliases can expand a small file exponentially, or without end. */
const VALUES_MAX = 1_000_000;
const DEPTH_MAX = 200;
const STANDARD_TAG = /^tag:yaml\.org,2002:(str|int|float|bool|null|map|seq)$/;

/** Classifies everything below the given keys as text. */
export function textBelow(...keys: readonly string[]): YamlOptions['classify'] {
  return (path) => (path.some(({ key }) => keys.includes(key)) ? 'text' : 'setting');
}

/** Parses YAML or JSON into one value per document. Rejects input that YAML would silently turn into something else. */
export function readYaml(content: string, options: YamlOptions): Parsed<readonly unknown[]> {
  // The parser does not end a line at a lone carriage return, so a leading comment would swallow the whole file.
  const text = content.replace(/\r(?!\n)/g, '\n');
  const indented = text.split('\n').findIndex((line) => /^\s*\u00a0/.test(line));
  if (indented >= 0) return { problem: `line ${indented + 1} is indented with no-break spaces; use ordinary spaces` };
  const afterKey = text.split('\n').findIndex((line) => /^[\s-]*[\w.][\w.-]*:\u00a0/.test(line));
  const lineCounter = new LineCounter();
  // In JSON, `1.0` is unambiguously a number.
  const own = isJson(text) ? { classify: withoutItems(options.classify) } : options;
  const values: unknown[] = [];
  for (const document of parseAllDocuments(text, { lineCounter, merge: false, uniqueKeys: false })) {
    const [error] = document.errors;
    if (error !== undefined && afterKey >= 0)
      return { problem: `line ${afterKey + 1} has a no-break space after the colon; use an ordinary space` };
    if (error !== undefined) return { problem: describeSyntaxError(error) };
    try {
      values.push(new Converter(document, lineCounter, own).convert(document.contents));
    } catch (problem) {
      if (problem instanceof YamlProblem) return { problem: problem.message };
      throw problem;
    }
  }
  return { value: values };
}

class YamlProblem extends Error {}

/** Converts a document by hand, because the type of an aliased scalar depends on where the alias is used. */
class Converter {
  readonly #lines: LineCounter;
  readonly #options: YamlOptions;
  readonly #targets = new Map<Alias, Node | undefined>();
  readonly #warned = new Set<Scalar>();
  #values = 0;

  constructor(document: Document, lines: LineCounter, options: YamlOptions) {
    this.#lines = lines;
    this.#options = options;
    const anchors = new Map<string, Node>();
    visit(document, {
      Node: (_, node) => {
        if (isAlias(node)) this.#targets.set(node, anchors.get(node.source));
        else if (node.anchor !== undefined) anchors.set(node.anchor, node);
      },
    });
  }

  convert(value: unknown, path: readonly PathSegment[] = [], depth = 0): unknown {
    const node = this.#resolve(value, depth);
    if (isSeq(node)) return node.items.map((item) => this.convert(item, path, depth + 1));
    if (isScalar(node)) return this.#convertScalar(node, this.#options.classify(path));
    if (!isMap(node)) return null;
    const entries = this.#listEntries(node, depth);
    const sibling = (...keys: readonly string[]) => this.#lookUp(entries, keys);
    return Object.fromEntries(
      [...entries].map(([key, member]) => [key, this.convert(member, [...path, { key, sibling }], depth + 1)]),
    );
  }

  #lookUp(entries: ReadonlyMap<string, unknown>, [key = '', ...rest]: readonly string[]): string | undefined {
    if (!entries.has(key)) return undefined;
    const node = this.#resolve(entries.get(key), 0);
    if (rest.length === 0) return this.#toText(node);
    return isMap(node) ? this.#lookUp(this.#listEntries(node, 0), rest) : undefined;
  }

  /** Applies merge keys. The mapping's own keys win, then those of the first merged mapping. */
  #listEntries(map: YAMLMap, depth: number): ReadonlyMap<string, unknown> {
    const entries = new Map<string, unknown>();
    const ownKeys = new Set<string>();
    for (const pair of map.items) {
      const key = this.#resolve(pair.key, depth);
      if (!isScalar(key))
        throw this.#problem(key ?? map, 'has a key that is not text; put a value that starts with "{" in quotes');
      const name = this.#toText(key);
      if (name === '<<' && key.type === 'PLAIN') {
        for (const [merged, value] of this.#listMerged(pair.value, key, depth))
          if (!entries.has(merged)) entries.set(merged, value);
        continue;
      }
      if (ownKeys.has(name)) throw this.#problem(key, `repeats the key ${quote(name)}`);
      ownKeys.add(name);
      entries.set(name, pair.value);
    }
    return entries;
  }

  #listMerged(value: unknown, key: Scalar, depth: number): readonly (readonly [string, unknown])[] {
    const source = this.#resolve(value, depth);
    return (isSeq(source) ? source.items : [source]).flatMap((item) => {
      const map = this.#resolve(item, depth + 1);
      if (!isMap(map)) throw this.#problem(key, 'can merge only a mapping, as in "<<: *defaults"');
      return [...this.#listEntries(map, depth + 1)];
    });
  }

  /** Follows an alias, and checks the limits and the tag. */
  #resolve(value: unknown, depth: number): Node | undefined {
    if (value === null || value === undefined) return undefined;
    const node = isAlias(value) ? this.#targets.get(value) : (value as Node);
    if (node === undefined) {
      const typed = quote(`*${(value as Alias).source}`);
      throw this.#problem(
        value as Alias,
        `has ${typed}, which YAML reads as an alias of an undefined anchor; put it in quotes`,
      );
    }
    this.#values += 1;
    if (depth > DEPTH_MAX)
      throw this.#problem(node, `is nested more than ${DEPTH_MAX} levels deep, or contains an alias of itself`);
    if (this.#values > VALUES_MAX)
      throw this.#problem(node, `expands the file to more than ${VALUES_MAX} values; use fewer aliases`);
    if (node.tag === undefined || STANDARD_TAG.test(node.tag)) return node;
    const tag = quote(node.tag.replace('tag:yaml.org,2002:', '!!'));
    throw this.#problem(
      node,
      `has a value that starts with ${tag}, which YAML reads as a tag; put the whole value in quotes`,
    );
  }

  #convertScalar(scalar: Scalar, kind: ScalarKind): unknown {
    const { value } = scalar;
    const typed = this.#toText(scalar);
    if (scalar.type === 'PLAIN' && /^[“”„‘’]/.test(typed) && (kind === 'setting' || kind === 'text'))
      throw this.#problem(scalar, `has typographic quotes in ${quote(typed)}; use " or ' instead`);
    if (kind === 'text' || (typeof value === 'object' && value !== null)) return typed;
    if (typeof value !== 'number' || (Number.isFinite(value) && String(value) === typed)) return value;
    return kind === 'item' ? typed : this.#checkChangedNumber(scalar, kind);
  }

  /** `01234` and `.inf` never survive as numbers. `3.10` may be a price or a version, so it gets only a warning. */
  #checkChangedNumber(scalar: Scalar, kind: ScalarKind): unknown {
    const { value, source = '' } = scalar;
    const isLossy = !Number.isFinite(value) || changedNumber(source) !== undefined;
    const change = `has the number ${source.slice(0, 200)}, which is read as ${JSON.stringify(value)}; put it in quotes to keep it as typed`;
    if (isLossy || (kind === 'data' && /^[-+]?0\d/.test(source))) throw this.#problem(scalar, change);
    if (kind === 'data' && !this.#warned.has(scalar)) this.#options.warn?.(this.#locate(scalar, change));
    this.#warned.add(scalar);
    return value;
  }

  #toText(node: Node | undefined): string {
    if (!isScalar(node)) return '';
    return typeof node.value === 'string' ? node.value : (node.source ?? '');
  }

  #problem(node: Node, problem: string): YamlProblem {
    return new YamlProblem(this.#locate(node, problem));
  }

  #locate({ range }: Node, text: string): string {
    return `line ${this.#lines.linePos(range?.[0] ?? 0).line} ${text}`;
  }
}

function withoutItems(classify: YamlOptions['classify']): YamlOptions['classify'] {
  return (path) => {
    const kind = classify(path);
    return kind === 'item' ? 'data' : kind;
  };
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

function describeSyntaxError({ code, message, linePos }: YAMLParseError): string {
  const line = linePos === undefined ? '' : `line ${linePos[0].line} `;
  if (code === 'BAD_ALIAS' || code === 'BAD_SCALAR_START')
    return `${line}needs quotes around a value that starts with a special character, as in cron: '* * * * *' or cron: '@daily'`;
  // The rest of the message quotes the input.
  const [reason = ''] = message.split(/ at line \d/);
  return `${line}is not valid YAML: ${reason.slice(0, 200)}`;
}
