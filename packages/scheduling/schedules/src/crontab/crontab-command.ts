/** A crontab command and its standard input. */
export interface CrontabCommand {
  readonly line: string;
  readonly stdin?: string;
}

/** The task form of a command: a program with arguments, or a script for `/bin/sh`. */
export interface CrontabWork {
  readonly argv: readonly string[];
  readonly shell?: string;
}

/** Matches up to the first unescaped "%". */
const COMMAND = /^(?:\\.|[^%\\])*\\?/s;
/** Characters that end a command or redirect its input. */
const COMPOUND = /[;&|#<>(){}`\n]/;

/** The first "%" ends the command. The rest is its input, in which each "%" is a line break. "\%" is a literal "%". */
export function readCrontabCommand(text: string): CrontabCommand {
  const [command = ''] = COMMAND.exec(text) ?? [];
  const line = command.replace(/\\(.)/gs, (pair, character) => (character === '%' ? '%' : pair)).trim();
  const input = text.slice(command.length + 1).replace(/(\\?)%/g, (_, protection) => (protection === '' ? '\n' : '%'));
  if (input === '') return { line };
  return { line, stdin: input.endsWith('\n') ? input : `${input}\n` };
}

/** Wraps a command in a shell. A script for `/bin/sh` is kept as written. */
export function toWork({ line, stdin }: CrontabCommand, shell: string): CrontabWork {
  const isPlain = shell === '/bin/sh';
  if (stdin === undefined) return isPlain ? { argv: [], shell: line } : { argv: [shell, '-c', line] };
  const command = isPlain && !COMPOUND.test(line) ? line : `${shell} -c ${quoted(line)}`;
  const lines = stdin.split('\n');
  let end = 'END';
  while (lines.includes(end)) end += 'E';
  return { argv: [], shell: `${command} <<'${end}'\n${stdin}${end}` };
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}
