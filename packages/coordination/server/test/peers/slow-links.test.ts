import { describe, expect, test } from '@jest/globals';
import { type Random, silent } from '@reeve/base';
import { Outbox } from '@reeve/replica';
import { eventually, seededRandom, slowSocketPair, TEST_SEED } from '@reeve/testkit';
import type { Writer } from '@reeve/wire';
import type { ZabEvent } from '@reeve/zab';
import * as fc from 'fast-check';
import { Checksums } from '../../src/peers/checksums.ts';
import { Links } from '../../src/peers/links.ts';
import { RateLimitedLog } from '../../src/rate-limited-log.ts';

const LINK = 1;
const END = Buffer.from('end of snapshot');

function writeFrame(writer: Writer, body: Buffer): void {
  writer.buffer(body);
}

/** The real links of one member, and everything that they report. */
class Side {
  readonly messages: Buffer[] = [];
  readonly events = new Set<ZabEvent['kind']>();
  readonly errors: string[] = [];
  /** Reused for every turn, as in a server. */
  readonly outbox = new Outbox().zab;
  readonly links = new Links({
    throttledLog: new RateLimitedLog(silent),
    frames: { writeSlice: writeFrame, writeSnapshotEnd: (writer) => writeFrame(writer, END) },
    backlogBytesMax: Number.POSITIVE_INFINITY,
    frameBytesMax: 1024 * 1024,
    invalid: (_, error) => this.errors.push(error.facts.code),
    emit: (event) => {
      this.events.add(event.kind);
      if (event.kind === 'message') this.messages.push(event.bytes.subarray(event.start, event.end));
    },
  });

  /** Performs one turn with these messages, and a snapshot in front of the last. Returns what must arrive. */
  turn(messages: readonly Buffer[], slices?: readonly Buffer[]): readonly Buffer[] {
    const writer = this.outbox.writer(LINK);
    for (const message of messages.slice(0, -1)) writeFrame(writer, message);
    const source = { zxid: 0, slices: slices ?? [], lastZxidSeen: () => 0 };
    if (slices !== undefined) this.outbox.snapshots.set(LINK, { after: writer.length, source });
    for (const message of messages.slice(-1)) writeFrame(writer, message);
    this.links.send(this.outbox);
    this.outbox.clear();
    return slices === undefined ? messages : [...messages.slice(0, -1), ...slices, END, ...messages.slice(-1)];
  }
}

function link(random: Random, bytesPerTurnMax: number) {
  const sockets = slowSocketPair({ random, bytesPerTurnMax });
  const [leader, learner] = [new Side(), new Side()];
  const common = { peer: 1, rest: Buffer.alloc(0) };
  leader.links.add({ ...common, socket: sockets[0], framing: new Checksums() }, 'accepted');
  learner.links.add({ ...common, socket: sockets[1], framing: new Checksums() }, 'dialled');
  return { leader, learner, leaderSocket: sockets[0] };
}

/** Mostly acknowledgements and pings, and now and then a large proposal. No two have the same content. */
function anyMessages(random: Random, countMax: number): Buffer[] {
  return Array.from({ length: 1 + Math.floor(random() * countMax) }, () => {
    const bytesMax = [20, 20, 20, 300, 5_000, 200_000][Math.floor(random() * 6)] ?? 0;
    return Buffer.alloc(1 + Math.floor(random() * bytesMax), String(random()));
  });
}

function findDifference(arrived: readonly Buffer[], sent: readonly Buffer[]): number {
  return arrived.findIndex((message, index) => !sent[index]?.equals(message));
}

const nextTurn = () => new Promise((resolve) => setImmediate(resolve));
const seeds = fc.noShrink(fc.nat());

describe('a link over a slow socket', () => {
  test('delivers messages and snapshots intact', async () => {
    const property = fc.property(seeds, async (seed) => {
      const random = seededRandom(seed);
      const { leader, learner } = link(random, 100_000);
      const [down, up]: [Buffer[], Buffer[]] = [[], []];
      for (let turn = 0; turn < 40; turn += 1) {
        down.push(...leader.turn(anyMessages(random, 3), random() < 0.05 ? anyMessages(random, 40) : undefined));
        up.push(...learner.turn(anyMessages(random, 2)));
        if (random() < 0.2) learner.links.pause();
        if (random() < 0.2) learner.links.resume();
        await nextTurn();
      }
      learner.links.resume();
      const hasFailed = () =>
        learner.errors.length + leader.errors.length > 0 ||
        findDifference(learner.messages, down) + findDifference(leader.messages, up) > -2;
      const isComplete = () => learner.messages.length === down.length && leader.messages.length === up.length;
      await eventually(() => isComplete() || hasFailed(), { what: 'all messages arrive' });
      expect([...learner.errors, ...leader.errors]).toEqual([]);
      expect([findDifference(learner.messages, down), findDifference(leader.messages, up)]).toEqual([-1, -1]);
    });
    await fc.assert(property, { numRuns: 10 });
  });

  test('closes at a flipped bit, and delivers no corrupt message', async () => {
    const offsets = fc.oneof(fc.nat(12), fc.nat(70_000));
    const property = fc.property(seeds, offsets, fc.nat(7), async (seed, flipped, bit) => {
      const random = seededRandom(seed);
      const { leader, learner, leaderSocket } = link(random, 50_000);
      leaderSocket.tamper = (bytes, offset) => {
        const at = flipped - offset;
        if (at >= 0 && at < bytes.length) bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << bit), at);
      };
      const sent = [...leader.turn(anyMessages(random, 3)), ...leader.turn([Buffer.alloc(70_000, 'x')])];
      await eventually(() => learner.events.has('link_closed') || learner.messages.length === sent.length, {
        what: 'the link closes',
      });
      expect(learner.errors).toEqual(['checksum_mismatch']);
      expect(findDifference(learner.messages, sent)).toBe(-1);
    });
    await fc.assert(property, { numRuns: 30 });
  });

  test('reports progress while a large message arrives', async () => {
    const { leader, learner } = link(seededRandom(TEST_SEED), 1_000);
    leader.turn([Buffer.alloc(50_000)]);
    await eventually(() => learner.messages.length > 0, { what: 'the message arrives' });
    expect([...learner.events]).toEqual(['link_opened', 'receiving', 'message']);
  });
});

describe('Checksums', () => {
  test.each([
    ['lost', [0, 2]],
    ['repeated', [0, 0]],
    ['reordered', [1, 0]],
  ])('rejects a %s frame', (_, order) => {
    const [sender, receiver] = [new Checksums(), new Checksums()];
    const frames = ['one', 'two', 'three'].map((text) => sender.wrap(Buffer.from(text)));
    const stream = Buffer.concat(order.map((index) => frames[index] as Buffer));
    expect(() => receiver.unwrap(stream, () => {})).toThrow('a frame does not match its checksum');
  });
});
