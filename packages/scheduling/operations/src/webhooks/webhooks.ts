import { audited } from '@reeve/sdk-core/audit/audited';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import { runIn, type Session } from '@reeve/sdk-core/connection/session-access';
import { takeOptions } from '@reeve/sdk-core/options/known-options';
import { invalidArgument, quoteValue } from '@reeve/sdk-core/submit/argument-checks';
import { isNotifyUrl } from '@reeve/sdk-core/submit/task-request';

/** Provides the secrets with which receivers verify webhooks. Requires the operator role. */
export class Webhooks {
  readonly #session: Session;

  constructor(session: Session) {
    this.#session = session;
  }

  /**
   * Returns the signing secret of an endpoint: a URL without its query.
   *
   * @example
   * const secret = await reeve.webhooks.secret('https://example.com/hook');
   */
  async secret(url: string, given?: CallOptions): Promise<string> {
    const options = takeOptions(given, 'webhooks.secret()');
    if (!isNotifyUrl(url))
      throw invalidArgument(`Invalid webhook URL ${quoteValue(url)}. Example: https://example.com/hook.`);
    const { listWebhookSecrets, WebhookKeyStore } = await import('./webhook-keys.ts');
    // The path may be a secret too.
    const call = { action: 'webhook.secret', call: 'webhooks.secret()', about: { host: new URL(url).host } } as const;
    const keys = await audited(this.#session, call, () =>
      runIn(this.#session, (client, { root }, request) => new WebhookKeyStore(client, root).read(request), options),
    );
    return listWebhookSecrets(keys, url, Date.now())[0];
  }
}
