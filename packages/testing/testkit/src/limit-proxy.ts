/*
 * Gives an older Apache ZooKeeper the default limits of 3.8.8, 3.9.7 and 3.10 (`FinalRequestProcessor`). The server is its
 * child, so that a signal to their process group reaches both.
 *
 * Usage: node limit-proxy.ts PORT SERVER_PORT COMMAND…
 */

import { spawn } from 'node:child_process';
import { connect, createServer, type Socket } from 'node:net';

const MULTI_READ = { code: 22, opsMax: 1_000, responseBytesMax: 64 * 1024 * 1024 };
const BAD_ARGUMENTS = -8;
/** The length, xid, zxid and error code of a reply. */
const REPLY_HEADER_BYTES = 20;
/** A greater length is a four-letter word or garbage. */
const REQUEST_BYTES_MAX = 16 * 1024 * 1024;

const [port, serverPort, command = '', ...words] = process.argv.slice(2);

spawn(command, words, { stdio: 'inherit' }).on('exit', (code) => process.exit(code ?? 1));
// The server gets this signal too, and its exit ends the proxy.
process.on('SIGTERM', () => {});
createServer({ noDelay: true, allowHalfOpen: true }, admit).listen(Number(port), '127.0.0.1');

function admit(client: Socket): void {
  const server = connect({ host: '127.0.0.1', port: Number(serverPort), noDelay: true });
  /** The operations of each unanswered `multiRead`, by xid. */
  const opCounts = new Map<number, number>();
  let isFramed = true;
  const relay = (from: Socket, to: Socket, change: (frame: Buffer) => Buffer) => {
    let chunks: Buffer[] = [];
    let missing = 4;
    let isHandshake = true;
    from.on('data', (chunk: Buffer) => {
      chunks.push(chunk);
      missing -= chunk.length;
      if (isFramed && missing > 0) return;
      let held = Buffer.concat(chunks);
      to.cork();
      for (; isFramed && held.length >= 4; isHandshake = false) {
        const end = 4 + held.readUInt32BE(0);
        if (from === client && end > REQUEST_BYTES_MAX) isFramed = false;
        if (!isFramed || end > held.length) break;
        to.write(isHandshake || end < 12 ? held.subarray(0, end) : change(held.subarray(0, end)));
        held = held.subarray(end);
      }
      if (!isFramed) to.write(held);
      to.uncork();
      chunks = isFramed ? [held] : [];
      missing = (held.length < 4 ? 4 : 4 + held.readUInt32BE(0)) - held.length;
    });
    from.on('end', () => to.end()).on('error', () => to.destroy());
  };
  relay(client, server, (request) => {
    if (request.readInt32BE(8) === MULTI_READ.code) opCounts.set(request.readInt32BE(4), countOps(request));
    return request;
  });
  relay(server, client, (reply) => {
    const ops = opCounts.get(reply.readInt32BE(4));
    opCounts.delete(reply.readInt32BE(4));
    const isAllowed = ops === undefined || (ops <= MULTI_READ.opsMax && reply.length <= MULTI_READ.responseBytesMax);
    return isAllowed ? reply : toRefusal(reply);
  });
}

/** An operation is its type, a done flag, an error code, a path and a watch flag. */
function countOps(request: Buffer): number {
  let count = 0;
  for (let at = 12; at + 13 <= request.length && request[at + 4] === 0; at += 14 + request.readUInt32BE(at + 9))
    count += 1;
  return count;
}

function toRefusal(reply: Buffer): Buffer {
  const header = Buffer.from(reply.subarray(0, REPLY_HEADER_BYTES));
  header.writeInt32BE(REPLY_HEADER_BYTES - 4, 0);
  header.writeInt32BE(BAD_ARGUMENTS, REPLY_HEADER_BYTES - 4);
  return header;
}
