import type { Agent } from 'node:https';
import { messageOf, toMissingPeer } from '@reeve/base';
import { TIMED_OUT, withTimeout } from '@reeve/base/async';
import { S3Error } from './s3-error.ts';
import type { S3Keys, S3Location } from './s3-location.ts';

const REQUEST_MS_MAX = 5_000;
const LOAD_MS_MAX = 20_000;
/** Keeps a store that refuses every request from turning each one into a call of STS. */
const RENEWAL_MS_MIN = 5_000;
const SOURCES = 'Give history a role or a profile, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.';

/** The keys in the environment, or else those of AWS's provider chain, which refreshes them before they expire. */
export class S3Credentials {
  readonly #location: S3Location;
  readonly #httpsAgent: Agent | undefined;
  #provider: Promise<() => Promise<S3Keys>> | undefined;
  #renewedAt = Number.NEGATIVE_INFINITY;

  constructor(location: S3Location, httpsAgent: Agent | undefined) {
    this.#location = location;
    this.#httpsAgent = httpsAgent;
  }

  /** @throws S3Error */
  async read(): Promise<S3Keys> {
    if (this.#location.keys !== undefined) return this.#location.keys;
    this.#provider ??= this.#createProvider();
    const keys = await withTimeout(
      this.#provider.then((provide) => provide()),
      LOAD_MS_MAX,
    ).catch((error: unknown) => this.#fail(messageOf(error)));
    return keys === TIMED_OUT ? this.#fail(`no response within ${LOAD_MS_MAX} ms`) : keys;
  }

  /**
   * Call when S3 has refused the keys. Keys can stop working before their known expiry, if the session is revoked or a
   * sidecar rewrites their file. Returns whether `read` may return other keys.
   */
  renew(): boolean {
    if (performance.now() >= this.#renewedAt + RENEWAL_MS_MIN) {
      this.#renewedAt = performance.now();
      this.#provider = undefined;
    }
    return this.#location.keys === undefined;
  }

  async #createProvider(): Promise<() => Promise<S3Keys>> {
    // The warning would break a log of JSON lines.
    process.env.AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED ??= 'true';
    const { defaultProvider } = await loadProviders();
    const requestHandler = {
      connectionTimeout: REQUEST_MS_MAX,
      socketTimeout: REQUEST_MS_MAX,
      ...(this.#httpsAgent && { httpsAgent: this.#httpsAgent }),
    };
    const parentClientConfig = { region: this.#location.region };
    return defaultProvider({ ignoreCache: true, clientConfig: { requestHandler }, parentClientConfig });
  }

  #fail(reason: string): never {
    // Replace the provider: it shares one request among all callers, so a request that hangs would block them for good.
    this.renew();
    const message = `Cannot get AWS credentials: ${reason.slice(0, 300).replace(/\.$/, '')}. ${SOURCES}`;
    throw new S3Error({ code: 'NoCredentials', isTransient: false }, message);
  }
}

async function loadProviders(): Promise<typeof import('@aws-sdk/credential-provider-node')> {
  try {
    return await import('@aws-sdk/credential-provider-node');
  } catch (error) {
    throw toMissingPeer(error, { name: '@aws-sdk/credential-provider-node', user: 'An AWS profile or role' });
  }
}
