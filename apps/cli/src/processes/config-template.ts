import { messageOf } from '@reeve/base';
import { CliError, usageError } from '@reeve/command/cli-error';
import { readText } from '@reeve/command/input/text-input';
import type { JsonValue } from '@reeve/configuration';

type Path = hbs.AST.PathExpression;

/** The helper that wraps every printed value, along with its location in the template. */
const PRINT = 'reeve-print';

/**
 * Loads a Handlebars template and returns its render function. A missing key is false in a block, as usual in
 * Handlebars. Printing a missing key is an error, so that a daemon never starts with a gap in its configuration.
 *
 * @throws CliError `usage` if the file is missing or is not a valid template
 */
export async function openTemplate(file: string): Promise<(document: JsonValue) => string> {
  const text = await readText(file);
  const { default: handlebars } = await import('handlebars');
  class Printing extends handlebars.Visitor {
    override MustacheStatement(statement: hbs.AST.MustacheStatement): void {
      if (statement.params.length > 0 || statement.hash !== undefined) return;
      const { loc } = statement;
      const path = toPath(statement.path);
      const location = `${path.original} (line ${loc.start.line} of ${file})`;
      statement.params = [
        path,
        { type: 'StringLiteral', value: location, original: location, loc } as hbs.AST.StringLiteral,
      ];
      statement.path = { type: 'PathExpression', data: false, depth: 0, parts: [PRINT], original: PRINT, loc };
    }
  }
  try {
    const template = handlebars.parse(text);
    new Printing().accept(template);
    // `compile` is lazy, so precompile to report syntax errors now.
    handlebars.precompile(template);
    const fill = handlebars.compile(template, { noEscape: true });
    return (document) => fill(document, { helpers: { [PRINT]: print } });
  } catch (error) {
    throw usageError(`Invalid template ${file}: ${messageOf(error)}`);
  }
}

/** `{{"a key"}}` refers to the value of that key. */
function toPath(path: Path | hbs.AST.Literal): Path {
  if ('parts' in path) return path;
  const original = String((path as hbs.AST.StringLiteral).original);
  return { type: 'PathExpression', data: false, depth: 0, parts: [original], original, loc: path.loc };
}

function print(value: unknown, location: string): unknown {
  if (value !== undefined) return value;
  throw new CliError({ code: 'config_refused' }, `missing key ${location}`);
}
