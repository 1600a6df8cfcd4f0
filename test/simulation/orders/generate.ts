import { SeededRandom } from '@reeve/simulator';
import { ORDER_INSTRUCTIONS, type OrderInstruction } from './order.ts';

type Op = OrderInstruction['op'];

const DEPTH_MAX = 2;

/** How often an instruction has an argument, if its order uses that argument at all. */
const CHANCES: Readonly<Record<string, number>> = { calls: 0.35, undo: 0.75, ms: 0.5, renamed: 0.5, repeatable: 0.7 };
const CHANCE = 0.3;
const ALWAYS_USED = ['calls', 'ms', 'waitMs', 'races', 'kind'];

/** An order pays, ships and mails. Each uses only a few other features, because one with all of them rarely gets far. */
export function drawOrder(seed: number, task: number): readonly OrderInstruction[] {
  const random = new SeededRandom(seed, `order ${task}`);
  const extras = (
    ['guard', 'fallback', 'fallback', 'choice', 'change', 'approval', 'sleep', 'bug', 'all', 'child', 'child'] as const
  ).filter(() => random.happens(0.2));
  const used = [
    ...ALWAYS_USED,
    ...(random.happens(0.8) ? ['undo'] : []),
    ...['retries', 'child', 'shielded', 'repeatable', 'times'].filter(() => random.happens(0.5)),
    ...(random.happens(0.12) ? ['renamed'] : []),
  ];
  const draw = (op: Op, body: readonly OrderInstruction[] = [], chances = CHANCES): OrderInstruction => {
    const args = Object.entries<readonly number[]>(ORDER_INSTRUCTIONS[op])
      .filter(
        ([name]) =>
          used.includes(name) && random.happens(chances[name] ?? (op === 'child' || op === 'choice' ? 0.7 : CHANCE)),
      )
      .map(([name, values]) => [name, random.pick(values)]);
    return { op, args: Object.fromEntries(args), body };
  };
  const drawFailing = (op: Op) => draw(op, [], { ...CHANCES, calls: 0.7, undo: op === 'ship' ? 0.4 : 0.7 });
  const drawBranch = (charge: OrderInstruction) =>
    extras.includes('child') && random.happens(0.5) ? draw('child', [charge, ...maybe(0.4, draw('mail'))]) : charge;
  const maybe = (chance: number, instruction: OrderInstruction) => (random.happens(chance) ? [instruction] : []);
  const drawPart = (depth: number): OrderInstruction => {
    const op = random.pick(['charge', 'mail', ...extras] as const);
    if (op === 'fallback' || op === 'choice' || op === 'change')
      return draw(op, [drawFailing('charge'), draw('charge')].map(drawBranch));
    if (op !== 'guard' && op !== 'all' && op !== 'child') return draw(op);
    if (depth === DEPTH_MAX) return draw('charge');
    return draw(op, op === 'all' ? [drawPart(depth + 1), drawPart(depth + 1), draw('charge')] : drawBody(depth + 1));
  };
  const drawBody = (depth: number): readonly OrderInstruction[] => [
    ...maybe(0.6, draw('charge')),
    ...Array.from({ length: random.integer(1, depth === 0 ? 2 : 1) }, () => drawPart(depth)),
    ...maybe(depth === 0 ? 0.15 : 0, draw('commit')),
    ...maybe(depth === 0 ? 0.9 : 0.7, drawFailing('ship')),
    ...maybe(0.3, drawFailing('mail')),
  ];
  return drawBody(0);
}
