import { SeededRandom } from '@reeve/simulator';
import { ORDER_INSTRUCTIONS, type OrderInstruction } from './order.ts';

type Op = OrderInstruction['op'];

const DEPTH_MAX = 2;

const FEATURES: readonly Op[] = [
  ...(['guard', 'guard', 'guard', 'fallback', 'fallback', 'fallback', 'child', 'child', 'all'] as const),
  ...(['choice', 'choice', 'approval', 'sleep', 'change', 'bug', 'charge', 'mail'] as const),
];

/** How often an instruction has an argument, if its order uses that argument at all. */
const CHANCES: Readonly<Record<string, number>> = {
  ...{ calls: 0.15, undo: 0.75, ms: 0.5, renamed: 0.6, repeatable: 0.7 },
  ...{ kind: 1, waitMs: 1, races: 0.7 },
};
const CHANCE = 0.3;

/** An order pays, ships and mails. It has only a few other features, because one with all of them rarely gets far. */
export function drawOrder(seed: number, task: number): readonly OrderInstruction[] {
  return new OrderGenerator(new SeededRandom(seed, `order ${task}`)).drawBody(0);
}

class OrderGenerator {
  readonly #random: SeededRandom;
  readonly #features: readonly Op[];
  readonly #args: readonly string[];

  constructor(random: SeededRandom) {
    this.#random = random;
    this.#features = Array.from({ length: random.integer(1, 3) }, () => random.pick(FEATURES));
    this.#args = [
      ...['calls', 'ms', 'waitMs', 'races', 'kind'],
      ...['retries', 'child', 'shielded', 'repeatable', 'times'].filter(() => random.happens(0.5)),
      ...(random.happens(0.7) ? ['undo'] : []),
      ...(random.happens(0.15) ? ['renamed'] : []),
    ];
  }

  drawBody(depth: number): readonly OrderInstruction[] {
    const isRoot = depth === 0;
    return [
      ...this.#maybe(isRoot ? 0.5 : 0.9, this.#draw('charge')),
      ...this.#maybe(isRoot ? 1 : 0.4, this.#drawPart(depth)),
      ...this.#maybe(isRoot ? 0.3 : 0, this.#drawPart(depth)),
      ...this.#maybe(isRoot ? 0.15 : 0, this.#draw('commit')),
      ...this.#maybe(isRoot ? 0.9 : 0.7, this.#drawFailing('ship')),
      ...this.#maybe(0.25, this.#drawFailing('mail')),
    ];
  }

  #drawPart(depth: number): OrderInstruction {
    const op = depth === DEPTH_MAX ? 'charge' : this.#random.pick(this.#features);
    if (op === 'fallback' || op === 'choice' || op === 'change')
      return this.#draw(op, [this.#toBranch(this.#drawFailing('charge')), this.#toBranch(this.#draw('charge'))]);
    if (op === 'all')
      return this.#draw(op, [this.#drawPart(depth + 1), this.#drawPart(depth + 1), this.#draw('charge')]);
    if (op === 'guard' && this.#random.happens(0.2)) return this.#draw(op, [this.#draw('charge'), this.#draw('bug')]);
    return this.#draw(op, op === 'guard' || op === 'child' ? this.drawBody(depth + 1) : []);
  }

  #toBranch(charge: OrderInstruction): OrderInstruction {
    if (!this.#features.includes('child') || this.#random.happens(0.5)) return charge;
    return this.#draw('child', [charge, ...this.#maybe(0.4, this.#drawFailing('mail'))]);
  }

  #drawFailing(op: Op): OrderInstruction {
    return this.#draw(op, [], { calls: 0.75, undo: op === 'ship' ? 0.4 : 0.8 });
  }

  #draw(op: Op, body: readonly OrderInstruction[] = [], chances: typeof CHANCES = {}): OrderInstruction {
    const random = this.#random;
    const args = Object.entries<readonly number[]>(ORDER_INSTRUCTIONS[op])
      .filter(([name]) => this.#args.includes(name) && random.happens(chances[name] ?? CHANCES[name] ?? CHANCE))
      .map(([name, values]) => [name, random.pick(values)]);
    return { op, args: Object.fromEntries(args), body };
  }

  #maybe(chance: number, instruction: OrderInstruction): readonly OrderInstruction[] {
    return this.#random.happens(chance) ? [instruction] : [];
  }
}
