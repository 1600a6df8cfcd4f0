import type { Logger } from '@reeve/base';
import type { Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import type { ConsoleState } from '../following/console-state.ts';
import { KeptValue } from '../following/kept-value.ts';
import { AddressGuard } from './address-guard.ts';
import type { Sender } from './deliver.ts';
import { NoticeWorker, type NoticeWorkerParts } from './notice-worker.ts';
import { NotifyStore, type Secrets } from './notify-store.ts';
import { ProblemTeller } from './problem-teller.ts';

/** A changed secret is in use after so long, milliseconds. */
const SECRET_MS_MAX = 10_000;

/** What a console tells others with. */
export interface NotifierOptions {
  readonly state: Pick<ConsoleState, 'reeve' | 'index' | 'overview'>;
  readonly place: NoticeWorkerParts['place'];
  /** Hosts and networks that may be told though they are not of the public internet. */
  readonly notifyTo: readonly string[];
  readonly logger: Logger;
}

/** Tells others what they want to know, until it is stopped. */
export function startNotifier({ state, place, notifyTo, logger }: NotifierOptions): { stop(): Promise<void> } {
  const { reeve, index, overview } = state;
  const sender: Sender = { guard: new AddressGuard(notifyTo), secrets: secretsOf(reeve) };
  const worker = new NoticeWorker({ index, sender, place, logger });
  const teller = new ProblemTeller({ reeve, overview, sender, logger });
  return {
    stop: async () => {
      teller.stop();
      await worker.stop();
    },
  };
}

function secretsOf(reeve: Reeve): Sender['secrets'] {
  const { link, layout } = getSession(reeve);
  const read = () => link.run((client) => new NotifyStore(client, layout.root).secrets());
  const kept = new KeptValue<Secrets>({ ageMsMax: SECRET_MS_MAX, read });
  return async () => {
    const { secret, before } = (await kept.get()).value;
    return before === undefined || before.until < Date.now() ? [secret] : [secret, before.secret];
  };
}
