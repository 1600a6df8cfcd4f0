import { type Engine, Ensemble } from '@reeve/testkit';

/** A standalone server or an ensemble. */
export type Served = Engine | Ensemble;

/** A fault that a test program requests. */
export interface FaultRequest {
  readonly engine: 'stop' | 'start' | 'kill' | 'pause' | 'resume';
  /** The address of an ensemble member. Default: the member that is down, or else the leader. */
  readonly at?: string;
}

/** Performs the faults that a test program in another language requests. */
export class ServerUnderTest {
  /** A connect string. */
  readonly address: string;
  readonly #members: readonly Engine[];
  readonly #leader: () => Promise<Engine>;
  /** The member that the last request without `at` took down. The next such request brings it back. */
  #down: Engine | undefined;

  constructor(served: Served) {
    this.address = served instanceof Ensemble ? served.connect : served.address;
    this.#members = served instanceof Ensemble ? served.members : [served];
    this.#leader = async () => (served instanceof Ensemble ? served.leader() : served);
  }

  async perform({ engine: deed, at }: FaultRequest): Promise<void> {
    const named = () => this.#members.find(({ address }) => address === at) as Engine;
    const member = at === undefined ? (this.#down ?? (await this.#leader())) : named();
    await member[deed]();
    if (at === undefined) this.#down = deed === 'start' || deed === 'resume' ? undefined : member;
  }
}
