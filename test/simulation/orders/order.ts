/*
 * Generated orders: their text form in a plan, such as `(guard (charge) (ship calls=2))`, and the work that it stands for.
 * Every text stands for a program that a careful user could write, so a plan stays valid while it is shrunk.
 */
import { unreachable } from '@reeve/base';
import type { Tree } from '../swarm/program.ts';

/** A script has one digit for each call of the provider. The calls after its end succeed. */
export const REPLIES = { 1: 'ok', 2: 'declined', 3: 'lost', 4: 'timeout' } as const;

const UNDO_SCRIPTS = [1, 1, 1, 1, 1, 2, 3, 4, 33];

/** `calls` and `undo` are scripts. With `child`, a task of its own calls the provider. */
const CALL = {
  calls: [2, 2, 3, 3, 4, 22, 23, 32, 12, 13, 222],
  ms: [20, 100],
  retries: [1],
  child: [1],
  shielded: [1],
} as const;

/** The instructions, and the values that a seed draws their arguments from. */
export const ORDER_INSTRUCTIONS = {
  /** The second release has another name for a `renamed` call. */
  charge: { ...CALL, undo: UNDO_SCRIPTS, renamed: [1] },
  /** Needs the payment of every bill before it. */
  ship: { ...CALL, undo: UNDO_SCRIPTS },
  /** Moves no money. */
  mail: { ...CALL, repeatable: [1] },
  /** Refunds the bills of its body in a `catch` block or a clean-up step, and fails. */
  guard: CALL,
  /** Pays one bill with the first of its branches that succeeds. */
  fallback: {},
  /** Pays one bill with its first branch if the customer answers in time, or else with the second. It races a sleep (1), natively (2), or has a timeout. */
  choice: { waitMs: [300, 300, 2_600], races: [1, 1, 2] },
  /** Pays one bill with its first branch, or with the second where the second release has `changed()` that. */
  change: {},
  /** Fails unless the customer answers in time. */
  approval: { waitMs: [300, 300, 2_600] },
  sleep: { ms: [20, 300, 2_600] },
  commit: {},
  /** Throws outside steps: this many `times`, or else until the second release. */
  bug: { times: [1, 2] },
  all: {},
  /** Runs its body in a task of this one of `KINDS`. */
  child: { kind: [0, 0, 1, 2], undo: UNDO_SCRIPTS },
} as const;

type Op = keyof typeof ORDER_INSTRUCTIONS;

export type OrderInstruction = Tree<Op, { [Name in Op]: keyof (typeof ORDER_INSTRUCTIONS)[Name] }[Op]>;

export const KINDS = ['durable', 'plain', 'workflow'] as const;

export type Kind = (typeof KINDS)[number];

/** The outermost task that has declared an undo for an effect. */
export type Cover = 'none' | 'child' | 'root';

/** One request to the provider. */
export interface Effect {
  readonly op: 'charge' | 'ship' | 'mail' | 'refund';
  readonly name: string;
  /** The bills that it pays, needs or refunds. */
  readonly bills: readonly string[];
  readonly args: OrderInstruction['args'];
  readonly cover: Cover;
}

export interface Child {
  readonly op: 'child';
  readonly name: string;
  readonly kind: Kind;
  readonly undo: number | undefined;
  readonly body: readonly Work[];
}

interface Block<Name extends string> {
  readonly op: Name;
  readonly name: string;
  readonly args: OrderInstruction['args'];
  readonly body: readonly Work[];
}

export type Work =
  | Effect
  | Child
  | (Block<'guard'> & { readonly refund: Effect })
  | Block<'fallback' | 'choice' | 'change' | 'approval' | 'sleep' | 'commit' | 'bug' | 'all'>;

/** The payload of the tasks of an order. */
export interface Order {
  readonly order: string;
  readonly body: readonly Work[];
}

interface Scope {
  readonly name: string;
  readonly kind: Kind;
  readonly isRoot: boolean;
  readonly cover: Cover;
  /** The bills so far. Compiling a charge adds to them. */
  readonly bills: string[];
  /** In a branch: the one bill that it pays. */
  readonly bill?: string;
  /** Whether another branch pays if this one fails. Without an undo, it may then fail only by being declined. */
  readonly isReplaceable?: boolean;
  readonly isParallel?: boolean;
  /** Whether a `catch` block of this task surrounds it. */
  readonly isGuarded?: boolean;
  /** Whether a `catch` block may refund here after a bug. */
  readonly hasBug?: boolean;
}

const ONLY_IN: Readonly<Partial<Record<Op, readonly Kind[]>>> = {
  choice: ['durable', 'workflow'],
  approval: ['durable', 'workflow'],
  sleep: ['durable', 'workflow'],
  change: ['durable'],
  commit: ['durable'],
  bug: ['durable', 'plain'],
};

export function compileOrder(program: readonly OrderInstruction[], kind: Kind): readonly Work[] {
  return compileAll(program, { name: 's', kind, isRoot: true, cover: 'none', bills: [] });
}

export function flatten(body: readonly Work[]): readonly Work[] {
  return body.flatMap((work) => [work, ...('body' in work ? flatten(work.body) : [])]);
}

function listBills(body: readonly Work[]): readonly string[] {
  return [...new Set(flatten(body).flatMap((work) => (work.op === 'charge' ? work.bills : [])))];
}

/** The bills and the shipments. */
export function listItems(body: readonly Work[]): readonly string[] {
  return [...listBills(body), ...flatten(body).flatMap(({ op, name }) => (op === 'ship' ? name : []))];
}

/** Whether the second release runs other calls than the first. */
export function hasCodeChange(body: readonly Work[]): boolean {
  return flatten(body).some((work) => ['bug', 'change'].includes(work.op) || ('args' in work && work.args.renamed));
}

function compileAll(program: readonly OrderInstruction[], scope: Scope): readonly Work[] {
  return program.flatMap((instruction, at) => compile(instruction, { ...scope, name: `${scope.name}${at}` }) ?? []);
}

function compile(instruction: OrderInstruction, scope: Scope): Work | undefined {
  const { op, args, body } = instruction;
  const { name, kind } = scope;
  if (ONLY_IN[op]?.includes(kind) === false) return undefined;
  // A plain handler has no replay, which could notice that a fix skips its refund.
  if (op === 'bug' && kind === 'plain' && scope.isGuarded) return undefined;
  if (scope.bill !== undefined && !isAllowedInBranch(op, scope)) return undefined;
  switch (op) {
    case 'charge':
      scope.bills.push(scope.bill ?? name);
      return toEffect({ op, args, bills: [scope.bill ?? name] }, scope);
    case 'ship':
      return scope.isParallel ? undefined : toEffect({ op, args, bills: [...new Set(scope.bills)] }, scope);
    case 'mail':
      return toEffect({ op, args, bills: [] }, scope);
    case 'guard':
      return compileGuard(instruction, scope);
    case 'fallback':
    case 'choice':
    case 'change':
      return compileBranches({ op, args, body }, scope);
    case 'commit':
      return scope.isRoot && name.length === 2 ? { op, name, args, body: [] } : undefined;
    case 'approval':
    case 'sleep':
    case 'bug':
      return { op, name, args, body: [] };
    case 'all':
      return { op, name, args, body: compileAll(body, { ...scope, isParallel: true }) };
    case 'child':
      return compileChild(instruction, scope);
    default:
      return unreachable(op);
  }
}

/** A branch has one charge. Nothing after that charge may fail, unless an undo reverses it. */
function isAllowedInBranch(op: Op, { bill = '', bills, cover }: Scope): boolean {
  if (op === 'mail') return cover !== 'none' || !bills.includes(bill);
  return (op === 'charge' || op === 'child') && !bills.includes(bill);
}

function toCover({ cover, isRoot }: Scope, undo: number | undefined): Cover {
  if (undo === undefined || cover === 'root') return cover;
  return isRoot ? 'root' : 'child';
}

function toEffect({ op, args, bills }: Pick<Effect, 'op' | 'args' | 'bills'>, scope: Scope): Effect {
  const { kind, name, isReplaceable, hasBug } = scope;
  const { undo: declared, ...others } = args;
  const undo = kind === 'plain' ? undefined : declared;
  const cover = toCover(scope, undo);
  const isDeclinedOnly = op === 'charge' && isReplaceable && cover === 'none' && args.calls;
  // A crash can hide an ordinary step from the log, so other code could not know that it has run.
  const needsRecord = (args.renamed && undo === undefined) || (op === 'refund' && hasBug);
  const corrected = {
    ...others,
    ...(undo && { undo }),
    ...(isDeclinedOnly && { calls: Number(String(args.calls).replaceAll(/[34]/g, '2')) }),
    ...(needsRecord && { shielded: 1 }),
    ...(kind === 'plain' && { child: 1, renamed: 0 }),
  };
  return { op, name, bills, args: corrected, cover };
}

function compileGuard({ args, body }: OrderInstruction, scope: Scope): Work {
  const { name } = scope;
  const guarded = compileAll(body, { ...scope, isGuarded: true });
  const hasBug = guarded.some((work) => flatten([work]).some(({ op }) => op === 'bug'));
  const place = { ...scope, name: `${name}-refund`, cover: 'none', hasBug } as const;
  const refund = toEffect({ op: 'refund', args, bills: listBills(guarded) }, place);
  return { op: 'guard', name, args, body: guarded, refund };
}

function compileBranches(
  { op, args, body }: OrderInstruction & { readonly op: 'fallback' | 'choice' | 'change' },
  scope: Scope,
): Work | undefined {
  const { name } = scope;
  const branches = body.flatMap((branch, at) => {
    const isReplaceable = op === 'fallback' && at < body.length - 1;
    // The undo of an enclosing child runs too late for a fallback.
    const inner = { ...scope, name: `${name}${at}`, bill: name, isReplaceable, cover: 'none' } as const;
    const work = compile(branch, { ...inner, bills: [] });
    return work !== undefined && listBills([work]).length > 0 ? [withCover(work, scope.cover)] : [];
  });
  if (branches.length < (op === 'fallback' ? 1 : 2)) return undefined;
  scope.bills.push(name);
  return { op, name, args, body: op === 'fallback' ? branches : branches.slice(0, 2) };
}

function withCover(work: Work, cover: Cover): Work {
  if ('body' in work) return { ...work, body: work.body.map((inner) => withCover(inner, cover)) };
  return cover === 'none' || work.cover === 'root' ? work : { ...work, cover };
}

function compileChild({ args, body }: OrderInstruction, scope: Scope): Child {
  const kind = KINDS[args.kind ?? 0] ?? 'durable';
  const undo = scope.kind === 'plain' ? undefined : args.undo;
  const inner = compileAll(body, { ...scope, kind, isRoot: false, isGuarded: false, cover: toCover(scope, undo) });
  return { op: 'child', name: scope.name, kind, undo, body: inner };
}
