import { messageOf } from '@reeve/base';
import { encodeValue } from '@reeve/base/values';

/** A coin flip inside a step is mistaken for a leak once in 2^30 probes. */
const ROUNDS = 15;

/** What a step returned or threw before a crash, and what it did afterwards. */
export interface StepDifference {
  readonly before: string;
  readonly after: string;
}

/**
 * Watches the step that a crash repeats. If it has another result the second time, the cause is either inside it, which is
 * allowed, or a variable that it closes over. Calling the functions of both passes in turn tells these apart: only in the
 * second case does each keep its own result.
 */
export class StepProbe {
  /** Set if the results differ and, with `confirms`, if a variable is the cause. */
  difference: StepDifference | undefined;
  readonly #confirms: boolean;
  #earlier: { readonly run: () => unknown; readonly result: Promise<string> } | undefined;
  #phase: 'before' | 'after' | 'done' = 'before';

  /** @param options with `confirms`, the step runs many more times */
  constructor({ confirms }: { readonly confirms: boolean }) {
    this.#confirms = confirms;
  }

  onCrash(): void {
    this.#phase = 'after';
  }

  /** A step of the next round may have the same name, but is another step. */
  onRestart(): void {
    this.#earlier = undefined;
  }

  async run(run: () => unknown): Promise<unknown> {
    const outcome = (async () => run())();
    const earlier = this.#earlier;
    if (this.#phase === 'before') this.#earlier = { run, result: describe(() => outcome) };
    if (this.#phase !== 'after' || earlier === undefined) return outcome;
    this.#phase = 'done';
    const [before, after] = await Promise.all([earlier.result, describe(() => outcome)]);
    let differs = before !== after;
    for (let round = 0; round < ROUNDS && differs && this.#confirms; round += 1) {
      differs = (await describe(earlier.run)) === before && (await describe(run)) === after;
    }
    if (differs) this.difference = { before, after };
    return outcome;
  }
}

async function describe(run: () => unknown): Promise<string> {
  try {
    return `returned ${JSON.stringify(encodeValue(await run(), 'result'))}`;
  } catch (error) {
    return `threw ${JSON.stringify(messageOf(error))}`;
  }
}
