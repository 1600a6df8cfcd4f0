import { Socket } from 'node:net';
import { LineSplitter } from '../protocol/line-splitter.ts';
import { DESCRIPTORS, type ToRunner } from '../protocol/messages.ts';

/** Reads the worker's messages until it closes the pipe or dies. */
export function readMessages(receive: (message: ToRunner) => void, onDisconnect: () => void): void {
  const lines = new LineSplitter((line) => receive(JSON.parse(line) as ToRunner));
  const socket = new Socket({ fd: DESCRIPTORS.messages, readable: true, writable: false });
  socket.setEncoding('utf8').on('data', (text: string) => lines.push(text));
  socket.on('error', () => {});
  socket.on('close', onDisconnect);
}
