/** The shell quoting context at a position in a command. */
type Context = 'plain' | 'double_quotes' | 'single_quotes';

/** How to expand a variable in each context so that its value stays one word. */
const WRITTEN: Readonly<Record<Context, (name: string) => string>> = {
  plain: (name) => `"\${${name}}"`,
  double_quotes: (name) => `\${${name}}`,
  single_quotes: (name) => `'"\${${name}}"'`,
};

/** Matches an escape, the `{}` placeholder, or a token that changes the context. */
const TOKEN = /\\[\s\S]|\{\}|\$\(|[()"']/g;

/**
 * Replaces each `{}` in a shell command with a variable reference that is safe inside and outside quotes, because a
 * path can contain spaces, quotes and dollar signs.
 *
 * @example fileInCommand("nginx -t -c '{}'", 'FILE'); // nginx -t -c ''"${FILE}"''
 */
export function fileInCommand(command: string, variable: string): string {
  const contexts: Context[] = ['plain'];
  return command.replace(TOKEN, (token) => {
    const context = contexts.at(-1) ?? 'plain';
    if (token === '{}') return WRITTEN[context](variable);
    if (context === 'single_quotes') {
      // Single quotes have no escapes, so a quote after a backslash also ends them.
      if (token.endsWith("'")) contexts.pop();
    } else if (token === '"') {
      if (context === 'double_quotes') contexts.pop();
      else contexts.push('double_quotes');
    } else if (token === "'" && context === 'plain') contexts.push('single_quotes');
    else if (token === '$(' || (token === '(' && context === 'plain')) contexts.push('plain');
    else if (token === ')' && context === 'plain' && contexts.length > 1) contexts.pop();
    return token;
  });
}
