import type { DurableHandlerContext } from '@reeve/sdk-core/handlers';

/** The id of a call, or a child. */
type Item = number | string;

interface Member {
  readonly isStep: boolean;
  readonly ended: Promise<void>;
  /** `nth` counts the members that have ended. */
  end?: { readonly nth: number } & PromiseSettledResult<unknown>;
}

type Begin = (item: Item) => { readonly outcome: Promise<unknown>; readonly isStep: boolean };

/** Runs the races of a handler on an HTTP worker. It keeps their members, which the handler may race again. */
export class ProxyRaces {
  readonly #members = new Map<Item, Member>();
  #ended = 0;

  /** Settles like the item that has ended first. Steps that lose end before that, so no try outlasts the worker's open call. */
  async run(context: DurableHandlerContext, items: readonly Item[], begin: Begin): Promise<unknown> {
    const members = items.map((item) => this.#members.getOrInsertComputed(item, () => this.#add(begin(item))));
    await context.race(members.map(({ ended }) => ended));
    for (const { isStep, ended } of members) if (isStep) await ended;
    const [first] = members
      .flatMap(({ end }, index) => (end === undefined ? [] : { ...end, index }))
      .sort((a, b) => a.nth - b.nth);
    if (first?.status === 'rejected') throw first.reason;
    return { index: first?.index, value: first?.value };
  }

  #add({ outcome, isStep }: ReturnType<Begin>): Member {
    const settle = (result: PromiseSettledResult<unknown>) => {
      this.#ended += 1;
      member.end = { ...result, nth: this.#ended };
    };
    const ended = outcome.then(
      (value) => settle({ status: 'fulfilled', value }),
      (reason) => settle({ status: 'rejected', reason }),
    );
    const member: Member = { isStep, ended };
    return member;
  }
}
