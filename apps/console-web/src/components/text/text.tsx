import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { useNow } from '../../data/clock.ts';
import { useStore } from '../../data/store.ts';
import { Button } from '../controls.tsx';
import { durationText, numberText, shortNumber, timeText, zone } from './format.ts';
import { parseTerminalText } from './terminal-text.ts';

/** Abbreviates a large number. The exact value is shown on hover and to screen readers. */
export function Count({ of }: { readonly of: number }) {
  const [short, exact] = [shortNumber(of), numberText(of)];
  if (short === exact) return <>{exact}</>;
  return (
    <span title={exact}>
      <span aria-hidden="true">{short}</span>
      <span class="visually-hidden">{exact}</span>
    </span>
  );
}

/** A timestamp, with UTC on hover. */
export function Time({ at }: { readonly at: number }) {
  const where = useStore(zone);
  const date = new Date(at);
  if (Number.isNaN(date.getTime())) return <>never</>;
  return (
    <time dateTime={date.toISOString()} title={date.toISOString()}>
      {timeText(at, Date.now(), where)}
    </time>
  );
}

interface SpanProps {
  readonly from: number;
  readonly to: number;
}

/** A time range, shown as one time when both ends read the same. */
export function Span({ from, to }: SpanProps) {
  const where = useStore(zone);
  const [first, last] = [from, to].map((at) => timeText(at, Date.now(), where));
  return (
    <>
      <Time at={from} />
      {first !== last && (
        <>
          {' to '}
          <Time at={to} />
        </>
      )}
    </>
  );
}

/** Elapsed time, updated every second. */
export function Since({ at }: { readonly at: number }) {
  const seconds = Math.max(1, Math.floor((useNow({ isTicking: true }) - at) / 1_000));
  return <>{durationText(seconds * 1_000)}</>;
}

/** Text with a copy button. */
export function Copyable({ text }: { readonly text: string }) {
  return (
    <span class="copyable">
      <code>{text}</code>
      <CopyButton text={text} />
    </span>
  );
}

interface CopyProps {
  readonly text: string;
  /** Names the copied item when the page has several copy buttons. */
  readonly what?: string;
}

/** Copies text to the clipboard. The preceding element must display that text. */
export function CopyButton({ text, what }: CopyProps) {
  const [isCopied, setCopied] = useState(false);
  const copy = async (shown: Element | null) => {
    const isDone = await navigator.clipboard?.writeText(text).then(
      () => true,
      () => false,
    );
    if (isDone !== true && !copyByCommand(text)) {
      // Select the text for manual copying.
      if (shown !== null) getSelection()?.selectAllChildren(shown);
      return;
    }
    setCopied(true);
    setTimeout(() => setCopied(false), 1_500);
  };
  return (
    <Button
      class="quiet"
      aria-label={what && `${isCopied ? 'Copied' : 'Copy'} ${what}`}
      onClick={({ currentTarget }) => void copy(currentTarget.previousElementSibling)}
    >
      {isCopied ? 'Copied' : 'Copy'}
    </Button>
  );
}

/** Pages without TLS have no clipboard API, but may still run the copy command. */
function copyByCommand(text: string): boolean {
  const fill = (event: ClipboardEvent) => {
    event.clipboardData?.setData('text/plain', text);
    event.preventDefault();
  };
  document.addEventListener('copy', fill);
  const isDone = document.execCommand('copy');
  document.removeEventListener('copy', fill);
  return isDone;
}

/** Renders untrusted terminal output as text with its ANSI colours, never as HTML. */
export function TerminalText({ text }: { readonly text: string }) {
  return (
    <>
      {parseTerminalText(text).map((stretch, at) =>
        stretch.look === '' ? (
          stretch.text
        ) : (
          <span key={at} class={`ansi ${stretch.look}`}>
            {stretch.text}
          </span>
        ),
      )}
    </>
  );
}

/** Renders terminal output in a scrollable block. */
export function TextBlock({ text }: { readonly text: string }) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be reachable by keyboard.
    <pre tabIndex={0}>
      <TerminalText text={text} />
    </pre>
  );
}

/** An empty state. */
export function Empty({ title, children }: { readonly title: string; readonly children?: ComponentChildren }) {
  return (
    <div class="empty">
      <p class="title">{title}</p>
      {children}
    </div>
  );
}

/** A loading indicator. The style sheet delays it, so it appears only when loading is slow. */
export function Loading() {
  return <p class="loading">Loading…</p>;
}

/** Stays scrolled to the end unless the user has scrolled up. */
export function LogTail({ text, ...look }: { readonly text: string; readonly class?: string }) {
  const block = useRef<HTMLPreElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    if (isAtEnd.current) block.current?.scrollTo(0, block.current.scrollHeight);
  }, [text]);
  const onScroll = ({ currentTarget }: { readonly currentTarget: HTMLElement }) => {
    isAtEnd.current = currentTarget.scrollHeight - currentTarget.scrollTop - currentTarget.clientHeight < 8;
  };
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be reachable by keyboard.
    <pre {...look} ref={block} tabIndex={0} onScroll={onScroll}>
      <TerminalText text={text} />
    </pre>
  );
}
