import type { AttemptRequests, AttemptSpec } from './attempt-spec.ts';
import type { HandlerMessage, HandlerReply } from './messages.ts';

/** Passes a message from a running handler to the worker, and calls `onReply` if the message has a reply. */
export function serveRequest(
  message: HandlerMessage,
  { spec, requests }: { readonly spec: AttemptSpec; readonly requests: AttemptRequests },
  onReply: (message: HandlerReply) => void,
): void {
  const { n } = message;
  const reply = (answer: HandlerReply) => {
    // A reply that has waited out a pause of this process would otherwise start the next step of a reassigned task.
    requests.checkLease?.();
    onReply(answer);
  };
  if (message.kind === 'progress') requests.progress(spec, message);
  else if (message.kind === 'output') requests.output(spec, message.pieces);
  else if (message.kind === 'stream') requests.stream(spec, message.write);
  else if (message.kind === 'flush')
    void requests.flush(spec).then((failure) => reply({ kind: 'flushed', n, failure }));
  else if (message.kind === 'save')
    void requests.save(spec, message.state).then((answer) => reply({ kind: 'saved', n, answer }));
  else if (message.kind === 'journal') {
    const { call, request } = message;
    void requests.journal(spec, request).then((answer) => reply({ kind: 'journal', n, call, answer }));
  } else {
    const { call, request } = message;
    void requests.child(spec, request).then((answer) => reply({ kind: 'answer', n, call, answer }));
  }
}
