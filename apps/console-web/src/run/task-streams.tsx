import type { ChunkEvent } from '@reeve/sdk';
import { formatValue } from '@reeve/tasks/value-text';
import { Section } from '../components/layout/section.tsx';
import { JsonView } from '../components/text/json-view.tsx';
import { useStreams } from './model/use-streams.ts';
import { MaskedNotice } from './reveal-button.tsx';

/** Laying out more text than this on every update blocks the page. */
const SHOWN_LENGTH_MAX = 100_000;
const STREAMS_MAX = 20;

/** A task's published state and its streams, live. */
export function TaskStreams({ taskId, queue }: { readonly taskId: string; readonly queue: string }) {
  const { chunks, published, isUnavailable, isReconnecting } = useStreams(taskId);
  return (
    <>
      {published !== undefined && (
        <Section title="Published state">
          <JsonView name="state" value={published} />
        </Section>
      )}
      {[...chunks].slice(0, STREAMS_MAX).map(([name, list]) =>
        list.some((chunk) => 'masked' in chunk) ? (
          <Section key={name} title={`Stream ${name}`} note={countChunks(list)}>
            <MaskedNotice taskId={taskId} queue={queue} text="The stream of a task with sensitive values is masked." />
          </Section>
        ) : (
          <Stream key={name} name={name} chunks={list} />
        ),
      )}
      {chunks.size > STREAMS_MAX && <p class="card detail">"reeve tasks stream" shows all {chunks.size} streams.</p>}
      {isReconnecting && <p class="card detail">The streams were interrupted. Reconnecting…</p>}
      {isUnavailable && <p class="card detail">The streams are no longer updated. Reload the page.</p>}
    </>
  );
}

function Stream({ name, chunks }: { readonly name: string; readonly chunks: readonly ChunkEvent[] }) {
  let text = '';
  let first = chunks.length;
  for (; first > 0 && text.length < SHOWN_LENGTH_MAX; first -= 1) {
    const { value } = chunks[first - 1] as ChunkEvent;
    text = (typeof value === 'string' ? value : `${formatValue(value)}\n`) + text;
  }
  const total = countChunks(chunks);
  return (
    <Section title={`Stream ${name}`} note={first === 0 ? total : `last ${chunks.length - first} of ${total}`}>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard has to reach a scrolling region. */}
      <div class="card stream" tabIndex={0}>
        <samp>{text}</samp>
      </div>
    </Section>
  );
}

function countChunks({ length }: readonly ChunkEvent[]): string {
  return `${length} ${length === 1 ? 'chunk' : 'chunks'}`;
}
