import { markPlainParent, readFamilyOutlines } from '@reeve/task-store';
import type { Parent } from '@reeve/task-store/child-id';
import type { AttemptHolder } from '@reeve/tasks';
import { untilAborted } from '../connection/call.ts';
import type { Session } from '../connection/session-access.ts';
import type { ChildMark, ChildPlacement } from './child-request.ts';
import { resumePlainChild } from './resume-child.ts';

type Submit = (childRun: number) => Promise<ChildPlacement>;

/** Gives one attempt of a plain handler the children of its earlier runs. */
export class PlainParent {
  readonly #session: Session;
  readonly #parent: Parent & { readonly holder?: AttemptHolder };
  readonly #signal: AbortSignal;
  #stored: ReturnType<typeof readFamilyOutlines> | undefined;
  #marking: Promise<void> | undefined;

  /** @param signal is aborted when the attempt ends */
  constructor(session: Session, parent: Parent & { readonly holder?: AttemptHolder }, signal: AbortSignal) {
    this.#session = session;
    this.#parent = parent;
    this.#signal = signal;
  }

  /** Submits a child, and resumes it if it has failed in an earlier run. A first run reads nothing for that. */
  submit(mark: ChildMark | undefined, submit: Submit): Promise<ChildPlacement> {
    const placing = this.#parent.run === 0 ? submit(0) : this.#submitAgain(submit);
    if (mark === undefined || ('nth' in mark && mark.nth > 1)) return placing;
    return placing.then((placed) =>
      'key' in mark || placed.how === 'joined' ? this.#mark().then(() => placed) : placed,
    );
  }

  async #submitAgain(submit: Submit): Promise<ChildPlacement> {
    const { connection, layout } = this.#session;
    const { taskId, run, holder } = this.#parent;
    const signal = this.#signal;
    this.#stored ??= connection.run(async (client, request) => {
      // This worker's server may not have seen the retry.
      await client.sync(layout.root, request);
      return readFamilyOutlines({ client, layout }, [taskId], request);
    }, untilAborted(signal));
    const [parent] = await this.#stored;
    if (parent?.kind !== 'plain' || parent.retried?.childRun === undefined) return submit(run);
    const placed = await submit(parent.retried.childRun);
    if (placed.how !== 'joined') await resumePlainChild(this.#session, placed.taskId, { parent, holder, signal });
    return placed;
  }

  #mark(): Promise<void> {
    const { connection, layout } = this.#session;
    this.#marking ??= connection.run(
      (client) => markPlainParent({ client, layout }, this.#parent.taskId),
      untilAborted(this.#signal),
    );
    return this.#marking;
  }
}
