import { eventually } from '@reeve/testkit';

export const CONSOLE = 'http://console.test';

export function toToken(task: number, serial = 0): string {
  return `reeve_task_${toTaskId(task)}.s${serial}`;
}

export function toTaskId(task: number): string {
  return `00000000-0000-7000-8000-${String(task).padStart(12, '0')}`;
}

export async function until(holds: () => unknown): Promise<void> {
  await eventually(() => Boolean(holds()), { what: String(holds), deadlineMs: 30_000 });
}

/** Answers a browser's requests with the events that a test sends. */
export class FakeConsole {
  /** The path and body of each write. */
  readonly writes: [string, unknown][] = [];
  readonly reads: { readonly after: string | null; readonly token: string | undefined }[] = [];
  /** Returns a refusal, or nothing to accept the request. */
  refuse: (request: { path: string; token: string | undefined }) => Response | undefined = () => undefined;
  readonly #events: object[] = [];
  readonly #readers = new Set<ReadableStreamDefaultController<Uint8Array>>();

  get readers(): number {
    return this.#readers.size;
  }

  readonly fetch = (async (input: string, init: RequestInit = {}) => {
    init.signal?.throwIfAborted();
    const { pathname, searchParams } = new URL(input, CONSOLE);
    const path = pathname.replace('/api/v1/browser', '');
    const token = new Headers(init.headers).get('authorization')?.replace('Bearer ', '');
    const after = searchParams.get('lastEventId');
    if (init.method === 'POST') this.writes.push([path, JSON.parse(String(init.body))]);
    else this.reads.push({ after, token });
    const refusal = this.refuse({ path, token });
    if (refusal !== undefined || init.method === 'POST') return refusal ?? Response.json({ duplicate: false });
    const start = (reader: ReadableStreamDefaultController<Uint8Array>) => {
      this.#readers.add(reader);
      init.signal?.addEventListener('abort', () => this.#readers.delete(reader));
      reader.enqueue(Buffer.from(':\n\n'));
      // One read each, as from a slow network.
      for (const event of this.#events.slice(Number(after))) reader.enqueue(toBytes(event));
    };
    return new Response(new ReadableStream({ start }), { headers: { 'content-type': 'text/event-stream' } });
  }) as typeof fetch;

  send(...events: readonly object[]): void {
    for (const given of events) {
      const event = { ...given, id: String(this.#events.length + 1) };
      this.#events.push(event);
      for (const reader of this.#readers) reader.enqueue(toBytes(event));
    }
  }

  disconnect(): void {
    for (const reader of this.#readers) reader.error(new TypeError('network error'));
    this.#readers.clear();
  }
}

function toBytes(event: object): Uint8Array {
  return Buffer.from(`data: ${JSON.stringify(event)}\n\n`);
}

export function toRefusal(status: number, code: string): Response {
  return Response.json({ code, detail: code }, { status, headers: { 'content-type': 'application/problem+json' } });
}

export function toWaits(...names: readonly string[]) {
  return { type: 'waits', waits: names.map((name) => ({ name, signals: ['approve', 'reject'], startedAt: 1 })) };
}
