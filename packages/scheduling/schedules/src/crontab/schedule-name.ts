/** Wrapper programs, with their options that take a value and their number of operands. */
const WRAPPERS: Readonly<Record<string, { readonly valued?: RegExp; readonly operands?: number }>> = {
  sudo: { valued: /^-[ugh]$/ },
  env: { valued: /^-[uC]$/ },
  nice: { valued: /^-n$/ },
  ionice: { valued: /^-[cn]$/ },
  timeout: { valued: /^-[ks]$/, operands: 1 },
  flock: { valued: /^-[wE]$/, operands: 1 },
  chronic: {},
  exec: {},
  nohup: {},
  setsid: {},
  time: {},
  // Interpreters: the script names the schedule.
  sh: {},
  bash: {},
  dash: {},
  zsh: {},
  ksh: {},
  perl: {},
  python: {},
  python2: {},
  python3: {},
  php: {},
  ruby: {},
  node: {},
  npx: {},
  java: {},
};
/** Commands that only prepare for the main one. */
const PREPARING = /^(cd|test|\[|\[\[|export|source|\.|set|sleep|umask|ulimit|true|:)$/;
/** Matches a command up to the next unquoted separator. */
const COMMAND = /(?:"(?:[^"\\]|\\.)*"|'[^']*'|[^;|&\n])+/gs;
const WORD = /"(?:[^"\\]|\\.)*"|'[^']*'|\S+/gs;
const LENGTH_MAX = 60;
const SUBJECT_WORDS_MAX = 2;
/** Longer comments are explanations, not titles. */
const TITLE_WORDS_MAX = 6;

/** Derives a schedule name from the program's file name and its subcommands. */
export function nameFromCommand(line: string): string {
  const [program = '', ...more] = findProgram(line);
  const end = more.findIndex((word) => !/^[a-z][a-z0-9:_-]*$/i.test(word));
  const subject = more.slice(0, end < 0 ? undefined : end).slice(0, SUBJECT_WORDS_MAX);
  const file = program.split('/').at(-1) ?? '';
  return slug([file.replace(/\.(sh|bash|py|php|pl|rb|js|mjs|cjs|ts|jar)$/, ''), ...subject].join(' ')) || 'job';
}

/** Derives a schedule name from a comment, if it is short enough to be a title. */
export function nameFromComment(text: string): string | undefined {
  const words = text.trim().split(/\s+/);
  if (words.length > TITLE_WORDS_MAX) return undefined;
  return slug(text) || undefined;
}

/** Finds the main program of a line and its arguments, skipping setup commands and wrappers. */
function findProgram(line: string): readonly string[] {
  for (const command of line.match(COMMAND) ?? []) {
    const words = (command.replace(/^[({!\s]+/, '').match(WORD) ?? []).map(unquoted);
    const program = unwrapped(withoutAssignments(words));
    if (program.length > 0 && !PREPARING.test(program[0] ?? '')) return program;
  }
  return [];
}

function unwrapped(words: readonly string[]): readonly string[] {
  const [first = '', ...more] = words;
  const wrapper = WRAPPERS[first.split('/').at(-1) ?? ''];
  if (wrapper === undefined || more.length === 0) return words;
  let operands = wrapper.operands ?? 0;
  let at = 0;
  for (; at < more.length; at += 1) {
    const [word = '', next = ''] = more.slice(at);
    if (word === '-c' && !wrapper.valued?.test(word)) return findProgram(next);
    if (wrapper.valued?.test(word)) at += 1;
    else if (!word.startsWith('-') && operands-- <= 0) break;
  }
  return unwrapped(withoutAssignments(more.slice(at)));
}

function withoutAssignments(words: readonly string[]): readonly string[] {
  const first = words.findIndex((word) => !/^[A-Za-z_]\w*=/.test(word));
  return first < 0 ? [] : words.slice(first);
}

function unquoted(word: string): string {
  return word.replace(/^(["'])(.*)\1$/s, '$2');
}

/** `Nächtlicher Bericht` becomes `nachtlicher-bericht`. */
function slug(text: string): string {
  const plain = text.replaceAll('ß', 'ss').normalize('NFKD').replace(/\p{M}/gu, '');
  const name = plain.toLowerCase().replace(/[^a-z0-9._]+/g, '-');
  return name.slice(0, LENGTH_MAX).replace(/^[-._]+|(?<![-._])[-._]+$/g, '');
}
