/* The programs of generated handlers, and their text form in a plan: `(try (step failures=1) (sleep ms=3000))`. */
import { type Args, OPTION_CHOICES } from './options.ts';

/** A long execution. It ends by itself, so that every task can finish, but too late for any check of timeliness. */
export const HANG_MS = 6_000;

/** A task suspends after it has been idle for 2 s, so these fall before, during and after that write. */
const WAIT_MS = [20, 300, 1_990, 2_020, 2_600, 4_000];

/** What the user code does. Its executions first defer, then hang, then fail, and then succeed. */
const BEHAVIOUR = {
  ms: [3, 20, 100, 400, 900],
  defers: [1, 2],
  /** The delay of `RetryAfter`, and whether it holds the task's key of the family `pair`. */
  deferMs: [50, 700],
  holds: [1],
  hangs: [1, 1, 2],
  /** Ignores its abort signal. */
  deaf: [1],
  failures: [1, 1, 2, 4],
  /** Fails with `DoNotRetry`. */
  permanent: [1],
  /** Fails with a `RetryAfter` that uses a retry. */
  retryInMs: [],
  /** Succeeds at once, except in the first shard or on the first host. */
  uneven: [],
  /** The number of chunks that each execution streams. */
  chunks: [1, 5, 9],
} as const;

/** What the undo of a step or child does, by the value of its argument `undo`. */
export const UNDOS: Readonly<Record<number, Args<keyof typeof BEHAVIOUR>>> = {
  1: { ms: 20 },
  2: { ms: 900 },
  3: { failures: 1 },
  4: { defers: 1, deferMs: 700 },
  5: { failures: 9, permanent: 1 },
};

/** The instructions, and the values that a seed draws their arguments from. An absent argument is 0. Only patterns set those without values. */
export const INSTRUCTIONS = {
  /** Code outside steps. With `backsOff`, it defers without naming a delay. */
  work: { ...BEHAVIOUR, saves: [1], backsOff: [] },
  /** `attempts` replaces the task's retry policy. */
  step: {
    ...BEHAVIOUR,
    attempts: [1, 2, 3],
    stepBackoffMs: [10, 400, 5_000],
    stepBackoffMaxMs: [],
    stepTimeoutMs: [200],
    shielded: [1],
    /** Lacks `cancellable: false` even in a clean-up. */
    exposed: [1],
    undo: [1, 1, 1, 2, 3, 4, 5],
  },
  /** `elapsed` passes a negative duration once the sleep is over, as `dueAt - Date.now()` does. `races` a signal wait natively (1), or with `context.race()` (2). `tooLong` reaches a limit. */
  sleep: { ms: WAIT_MS, until: [1], elapsed: [1], races: [], tooLong: [] },
  /**
   * A client sends the signal `sendMs` after the wait has begun, or after the task has started, or never. With `answers`,
   * it sends that many at once to this wait alone.
   */
  signal: { sendMs: WAIT_MS, early: [1], unsent: [1], waitMs: WAIT_MS, answers: [1, 2, 3] },
  /** Submits its body as a child, and waits for it, unless it `leaves` it. It may cancel it first. */
  child: { ...OPTION_CHOICES, durable: [1], detach: [1], leaves: [1], cancels: [1], undo: [1, 1, 1, 2, 3, 4, 5] },
  /** Submits the children of its body, and waits for them with `context.all`. */
  gather: {},
  /** Submits a detached child with the task's own deduplication key. */
  successor: {},
  /** Awaits something short that is not durable. */
  think: {},
  seq: {},
  all: {},
  race: {},
  /** Runs the rest of its body if the first instruction throws. */
  try: { rethrows: [1] },
  /** Runs the rest of its body after the first instruction, however that ends. */
  finally: {},
  /** Starts its body without awaiting it. */
  fork: {},
} as const;

export type Op = keyof typeof INSTRUCTIONS;

export type ArgName = { [Name in Op]: keyof (typeof INSTRUCTIONS)[Name] }[Op];

/** An instruction of any language. */
export interface Tree<Name extends string = string, Arg extends string = string> {
  readonly op: Name;
  readonly args: Args<Arg>;
  readonly body: readonly Tree<Name, Arg>[];
}

export type Instruction = Tree<Op, ArgName>;

export type Program = readonly Instruction[];

export function formatProgram(program: readonly Tree[]): string {
  const format = ({ op, args, body }: Tree) =>
    `(${[op, ...Object.entries(args).map(([name, value]) => `${name}=${value}`), formatProgram(body)].join(' ').trim()})`;
  return program.map(format).join(' ');
}

export function parseProgram(
  text: string,
  language: Readonly<Record<string, object>>,
  fail: (problem: string) => never,
): readonly Tree[] {
  const tokens = text.match(/[()]|[^\s()]+/g) ?? [];
  const parseList = (): readonly Tree[] => {
    const list: Tree[] = [];
    while (tokens[0] === '(') {
      const [, op = ''] = tokens.splice(0, 2);
      if (!Object.hasOwn(language, op))
        fail(`unknown instruction "${op.slice(0, 200)}". Use one of: ${Object.keys(language).join(', ')}.`);
      list.push({ op, args: parseArgs(op), body: parseList() });
      if (tokens.shift() !== ')') fail(`expected ")" to end "${op}", as in (step ms=20).`);
    }
    return list;
  };
  const parseArgs = (op: string) => {
    const args: Record<string, number> = {};
    while (/^[^()]/.test(tokens[0] ?? '')) {
      const word = tokens.shift() ?? '';
      const [, name = '', value] = /^(\w+)=(\d{1,15})$/.exec(word) ?? [];
      if (!Object.hasOwn(language[op] ?? {}, name)) {
        const known = Object.keys(language[op] ?? {}).join(', ') || 'none';
        fail(`invalid argument "${word.slice(0, 200)}" of ${op}. Write name=20; the names are: ${known}.`);
      }
      args[name] = Number(value);
    }
    return args;
  };
  const program = parseList();
  return tokens.length === 0 ? program : fail(`unexpected "${tokens[0]?.slice(0, 200)}" after the program.`);
}

/** The programs that are simpler by one instruction or one argument, the largest cuts first. */
export function* listSimplerPrograms(program: readonly Tree[]): Generator<readonly Tree[]> {
  for (const i of program.keys()) yield program.toSpliced(i, 1);
  for (const [i, instruction] of program.entries()) {
    const { op, args, body } = instruction;
    if (op !== 'child' && body.length > 0) yield program.toSpliced(i, 1, ...body);
    for (const simpler of listSimplerPrograms(body)) yield program.with(i, { ...instruction, body: simpler });
    for (const name of Object.keys(args)) {
      const others = Object.fromEntries(Object.entries(args).filter(([other]) => other !== name));
      yield program.with(i, { ...instruction, args: others });
    }
  }
}
