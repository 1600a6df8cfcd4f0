import type { SourceMap } from 'node:module';

interface Position {
  readonly line: number;
  readonly column: number;
}

interface SyntaxNode {
  readonly type: string;
  readonly start: number;
  loc: { readonly start: Position; readonly end: Position };
}

interface Babel {
  readonly types: { traverseFast(root: SyntaxNode, visit: (node: SyntaxNode) => void): void };
}

/** An offset in the compiled code, and its line in the source. */
interface Anchor {
  readonly offset: number;
  readonly line: number;
}

/** The nodes that stack frames point at. Babel can safely start a line before each of them. */
const ANCHOR = /^(?!Block)\w+Statement$|^VariableDeclaration$|^(Call|New|Await)Expression$/;

/**
 * Creates a Babel plugin that prints compiled code on the lines of its source, so that stack traces are right. Node.js
 * applies no source map to the scripts that jiti evaluates.
 */
export function keepLines(sourceMap: SourceMap): (babel: Babel) => object {
  return ({ types }) => ({
    pre({ ast }: { readonly ast: SyntaxNode }) {
      const nodes: SyntaxNode[] = [];
      types.traverseFast(ast, (node) => void nodes.push(node));
      nodes.sort((a, b) => a.start - b.start);
      const lines = selectAscending(nodes.flatMap((node) => toAnchor(node, sourceMap) ?? []));
      let line = 1;
      for (const node of nodes) {
        line = lines.get(node.start) ?? line;
        node.loc = { start: { line, column: 0 }, end: { line, column: 0 } };
      }
    },
  });
}

function toAnchor({ type, start: offset, loc: { start } }: SyntaxNode, sourceMap: SourceMap): Anchor | undefined {
  if (!ANCHOR.test(type)) return undefined;
  const entry = sourceMap.findEntry(start.line - 1, start.column);
  const isMapped =
    'originalLine' in entry && entry.generatedLine === start.line - 1 && entry.generatedColumn === start.column;
  return isMapped ? { offset, line: entry.originalLine + 1 } : undefined;
}

interface Chain extends Anchor {
  readonly previous: Chain | undefined;
}

/**
 * Returns the lines, by offset, of the longest subsequence that never goes back. The compiler moves decorators and field
 * initializers, and following one of them forward would misplace all the code that it has passed.
 */
function selectAscending(anchors: readonly Anchor[]): ReadonlyMap<number, number> {
  const bestByLength: Chain[] = [];
  for (const anchor of anchors) {
    const at = bestByLength.findLastIndex(({ line }) => line <= anchor.line);
    bestByLength[at + 1] = { ...anchor, previous: bestByLength[at] };
  }
  const lines = new Map<number, number>();
  for (let link = bestByLength.at(-1); link !== undefined; link = link.previous) lines.set(link.offset, link.line);
  return lines;
}
