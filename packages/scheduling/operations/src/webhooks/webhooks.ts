import { audited } from '@reeve/sdk-core/audit/audited';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { ReconnectingClient } from '@reeve/sdk-core/connection/reconnecting-client';
import { invalidArgument, quoteValue } from '@reeve/sdk-core/submit/argument-checks';
import { isNotifyUrl } from '@reeve/sdk-core/submit/notify-url';
import type { Layout } from '@reeve/tasks';

/** Provides the secrets with which receivers verify webhooks. Requires the operator role. */
export class Webhooks {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
  }

  /**
   * Returns the signing secret of an endpoint: a URL without its query.
   *
   * @example
   * const secret = await reeve.webhooks.secret('https://example.com/hook');
   */
  async secret(url: string, options?: CallOptions): Promise<string> {
    if (!isNotifyUrl(url))
      throw invalidArgument(`Invalid webhook URL ${quoteValue(url)}. Example: https://example.com/hook.`);
    const { listWebhookSecrets, WebhookKeyStore } = await import('./webhook-keys.ts');
    const [connection, { root }] = [this.#connection, this.#layout];
    // The path may be a secret too.
    const call = { action: 'webhook.secret', call: 'webhooks.secret()', about: { host: new URL(url).host } } as const;
    const keys = await audited({ connection, root }, call, () =>
      connection.run((client, request) => new WebhookKeyStore(client, root).read(request), options),
    );
    return listWebhookSecrets(keys, url, Date.now())[0];
  }
}
