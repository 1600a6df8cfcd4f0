import { batchHandler, DoNotRetry, RetryAfter } from 'reeve/handlers';

/** The provider answers each input with its vector, or with the reason why it has none. */
export type Answer = { readonly vector: number[] } | { readonly error: string };

/** Embeds up to 100 chunks of one tenant in one request. The result of each task is its vector. */
export const embed = batchHandler({
  name: 'embed',
  size: 100,
  wait: '2s',
  by: 'tenant',
  // There are no retries, so a chunk fails if an outage or a lost worker uses one.
  defaults: { retries: 0, timeout: '30s', keys: ['embeddings:main'] },
  run: async (chunks: readonly string[], { key: tenant, signal }) => {
    const body = JSON.stringify({ tenant, inputs: chunks });
    const response = await fetch(`${process.env.EMBEDDING_API}/embeddings`, { method: 'POST', body, signal });
    if (response.status === 429) throw new RetryAfter(response.headers.get('retry-after'), { key: 'embeddings' });
    // Reeve splits the batch until it has found the chunk for which the whole request is refused.
    if (response.status === 400) throw new DoNotRetry(await response.text());
    // The circuit breaker counts this once for the whole batch.
    if (!response.ok) throw new Error(`The provider responded with status ${response.status}`);
    const answers = (await response.json()) as Answer[];
    return answers.map((answer) => ('error' in answer ? new DoNotRetry(answer.error) : answer.vector));
  },
});
