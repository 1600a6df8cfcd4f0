import type { Logger } from '@reeve/base';
import type { Reeve } from '@reeve/sdk';
import { WebhookKeyStore, type WebhookKeys } from '@reeve/sdk/following';
import { bindStore } from '../bind-store.ts';
import { CachedValue } from '../cache/cached-value.ts';
import type { ConsoleState } from '../console-state.ts';
import { maskNotice } from '../sensitive/mask-notice.ts';
import { AddressGuard } from './address-guard.ts';
import { AlertNotifier } from './alert-notifier.ts';
import type { Sender } from './deliver.ts';
import { DeliveryWorker, type DeliveryWorkerOptions } from './delivery-worker.ts';
import { Throttles } from './retry-after.ts';

/** A rotated secret takes effect within this time. */
const SECRET_MS_MAX = 10_000;

export interface NotifierOptions {
  readonly state: ConsoleState;
  readonly connection: DeliveryWorkerOptions['connection'];
  /** Private hosts or networks that webhooks may call. */
  readonly notifyTo: readonly string[];
  readonly logger: Logger;
}

/** Starts webhook delivery and problem notifications. */
export function startNotifier({ state, connection, notifyTo, logger }: NotifierOptions): { stop(): Promise<void> } {
  const { reeve, index, overview } = state;
  const sender: Sender = {
    guard: new AddressGuard(notifyTo),
    throttles: new Throttles(),
    keys: cacheKeys(reeve),
  };
  const mask: DeliveryWorkerOptions['mask'] = (notice, signal) => maskNotice({ state, signal }, notice);
  const worker = new DeliveryWorker({ index, sender, mask, connection, logger });
  const alerts = new AlertNotifier({ reeve, overview, sender, logger });
  return {
    stop: async () => {
      alerts.stop();
      await worker.stop();
    },
  };
}

function cacheKeys(reeve: Reeve): Sender['keys'] {
  const read = () => bindStore(reeve, WebhookKeyStore)((store) => store.read());
  const cache = new CachedValue<WebhookKeys>({ ageMsMax: SECRET_MS_MAX, read });
  return async () => (await cache.get()).value;
}
