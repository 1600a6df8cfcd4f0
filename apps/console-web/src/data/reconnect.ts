const DELAY_MS = { min: 1_000, max: 15_000 };

/** Doubles with each failure in a row. The jitter spreads out the pages that one deployment has disconnected. */
export function reconnectDelayMs(failures: number): number {
  return Math.min(DELAY_MS.max, DELAY_MS.min * 2 ** failures) * (1 - Math.random() / 4);
}

interface FollowOptions {
  /** Called for each connection, so that it can name the last event received. */
  readonly buildUrl: () => string;
  readonly onMessage: (data: string) => void;
  readonly onConnection: (state: 'open' | 'lost') => void;
}

/** Follows server-sent events until the returned function is called. An `EventSource` alone gives up after one 502. */
export function followEvents({ buildUrl, onMessage, onConnection }: FollowOptions): () => void {
  let source: EventSource;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let failures = 0;
  const open = () => {
    source = new EventSource(buildUrl());
    source.onopen = () => {
      failures = 0;
      onConnection('open');
    };
    source.onmessage = ({ data }) => onMessage(data);
    source.onerror = () => {
      source.close();
      timer = setTimeout(open, reconnectDelayMs(failures));
      failures += 1;
      onConnection('lost');
    };
  };
  open();
  return () => {
    source.close();
    clearTimeout(timer);
  };
}
