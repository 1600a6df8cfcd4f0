import { once } from 'node:events';
import { connect } from 'node:net';
import { describe, expect, test } from '@jest/globals';
import { eventually, startFaultProxy } from '@reeve/testkit';
import type { Membership } from '@reeve/zab';
import { membershipOf, outbox, TestPeer, type TestPeerOptions } from './test-peer.ts';

describe('election notifications', () => {
  test('reach all members, regardless of start order', async () => {
    const membership = await membershipOf([1, 2, 3]);
    const first = await TestPeer.start(1, membership);
    first.notify(2, 5);
    first.notify(3, 5);
    const second = await TestPeer.start(2, membership);
    const third = await TestPeer.start(3, membership);
    second.notify(3, 6);
    await eventually(() => second.notifications.length === 1 && third.notifications.length === 2, {
      what: 'every member receives the notification',
    });
    const vote = { leader: 1, epoch: 3, zxid: 3 * 2 ** 32 + 7 };
    expect(second.notifications).toEqual([
      {
        from: 1,
        vote,
        round: 5,
        state: 'looking',
        membership: { version: 0, members: [] },
        recovering: false,
        lastZxid: 0,
      },
    ]);
    expect(third.notifications.map(({ from }) => from).sort()).toEqual([1, 2]);
  });

  test('are coalesced for a member that was down', async () => {
    const membership = await membershipOf([1, 2]);
    const first = await TestPeer.start(1, membership);
    for (const round of [1, 2, 3]) first.notify(2, round);
    const second = await TestPeer.start(2, membership);
    await eventually(() => second.notifications.length > 0, { what: 'the notification arrives' });
    expect(second.notifications.map(({ round }) => round)).toEqual([3]);
  });

  test('reach a member that was killed and restarted', async () => {
    const membership = await membershipOf([1, 2]);
    const first = await TestPeer.start(1, membership);
    const second = await TestPeer.start(2, membership);
    first.notify(2, 1);
    await eventually(() => second.notifications.length === 1, { what: 'the notification arrives' });
    second.peers.stop();
    first.notify(2, 2);
    const again = await TestPeer.start(2, membership);
    await eventually(() => again.notifications.at(-1)?.round === 2, { what: 'the notification is resent' });
  });
});

describe('a link', () => {
  test('opens when a learner dials its leader, and delivers messages in order both ways', async () => {
    const membership = await membershipOf([1, 2]);
    const [leader, learner] = [await TestPeer.start(1, membership), await TestPeer.start(2, membership)];
    await learner.follow(leader);
    expect([leader.links, learner.links]).toEqual([['accepted 2'], ['dialled 1']]);
    learner.say('join');
    await leader.hasHeard('join');
    leader.say('a', 'b');
    leader.say('c');
    await learner.hasHeard('c');
    expect(learner.heard).toEqual(['a', 'b', 'c']);
  });

  test('is retried until the leader is up', async () => {
    const membership = await membershipOf([1, 2]);
    const learner = await TestPeer.start(2, membership);
    learner.dial(1);
    const leader = await TestPeer.start(1, membership);
    await eventually(() => leader.links.length > 0 && learner.links.length > 0, { what: 'the link opens' });
  });

  test('is not retried after dialling is cancelled', async () => {
    const membership = await membershipOf([1, 2, 3]);
    const learner = await TestPeer.start(2, membership);
    learner.dial(1);
    learner.dial(3);
    const [first, third] = [await TestPeer.start(1, membership), await TestPeer.start(3, membership)];
    await eventually(() => third.links.length > 0, { what: 'the link opens' });
    expect(first.links).toEqual([]);
  });

  test('flushes before it closes, and notifies both sides', async () => {
    const membership = await membershipOf([1, 2]);
    const [leader, learner] = [await TestPeer.start(1, membership), await TestPeer.start(2, membership)];
    await learner.follow(leader);
    leader.say('last');
    leader.peers.perform(outbox({ closing: [leader.lastLink ?? 0] }));
    await eventually(() => learner.links.includes('closed') && leader.links.includes('closed'), {
      what: 'both ends close the link',
    });
    expect(learner.heard).toEqual(['last']);
  });
});

describe('a snapshot', () => {
  const slices = (count: number) => Array.from({ length: count }, (_, at) => Buffer.alloc(64 * 1024, at % 251));

  test('is sent in order with the surrounding messages, and ends with its last zxid', async () => {
    const [leader, learner] = await linked();
    const source = { zxid: 7, slices: [Buffer.from('1'), Buffer.from('2')], lastZxidSeen: () => 9 };
    leader.saySnapshot('before', source, 'behind');
    leader.say('later');
    await learner.hasHeard('later');
    expect(learner.heard).toEqual(['before', 's1', 's2', 'e9', 'behind', 'later']);
  });

  test('is streamed with backpressure', async () => {
    const [leader, learner] = await linked();
    let taken = 0;
    const source = {
      zxid: 1,
      slices: (function* () {
        for (const slice of slices(2_000)) {
          taken += 1;
          yield slice;
        }
      })(),
      lastZxidSeen: () => 1,
    };
    learner.peers.pause();
    leader.saySnapshot('before', source, 'behind');
    let [before, still] = [-1, 0];
    await eventually(
      () => {
        still = before === taken && taken > 0 ? still + 1 : 0;
        before = taken;
        return still > 20;
      },
      { what: 'nothing more is taken' },
    );
    expect(taken).toBeLessThan(1_000);
    learner.peers.resume();
    await learner.hasHeard('behind');
    expect(taken).toBe(2_000);
  });

  test('is released when its link is lost', async () => {
    const [leader, learner] = await linked();
    let isOver = false;
    const source = {
      zxid: 1,
      slices: (function* () {
        try {
          for (;;) yield Buffer.alloc(64 * 1024);
        } finally {
          isOver = true;
        }
      })(),
      lastZxidSeen: () => 1,
    };
    leader.saySnapshot('before', source, 'behind');
    await learner.hasHeard('before');
    learner.peers.stop();
    await eventually(() => leader.links.includes('closed'), { what: 'the leader closes the link' });
    expect(isOver).toBe(true);
  });

  test('arrives with a history behind it that exceeds the backlog limit', async () => {
    const [leader, learner] = await linked({ parts: { backlogBytesMax: 1024 } });
    const history = 'x'.repeat(4096);
    leader.saySnapshot('before', { zxid: 1, slices: [Buffer.from('slice')], lastZxidSeen: () => 1 }, history);
    leader.say('later');
    await learner.hasHeard('later');
    expect(leader.links).not.toContain('closed');
  });
});

describe('a misbehaving member', () => {
  test('is disconnected if it stops reading', async () => {
    const [leader, learner] = await linked({ parts: { backlogBytesMax: 1024 * 1024 } });
    learner.peers.pause();
    const much = 'x'.repeat(512 * 1024);
    await eventually(
      () => {
        leader.say(much);
        return leader.links.includes('closed');
      },
      { what: 'the link is closed' },
    );
    expect(leader.warnings).toContainEqual(expect.stringMatching(/^member_too_slow/));
  });

  test('is detected immediately when killed, and can be dialled again', async () => {
    const [leader, learner, membership] = await linked();
    leader.peers.stop();
    await eventually(() => learner.links.includes('closed'), { what: 'the learner closes the link' });
    const again = await TestPeer.start(1, membership);
    await learner.follow(again);
    expect(learner.links).toEqual(['dialled 1', 'closed', 'dialled 1']);
  });

  test('has its old link closed when it opens a new one', async () => {
    const [leader, , membership] = await linked();
    const moved = { ...membership, members: membership.members.filter(({ id }) => id === 1) };
    const twin = await TestPeer.start(2, moved);
    await twin.follow(leader);
    expect(leader.links).toEqual(['accepted 2', 'closed', 'accepted 2']);
  });

  test('is disconnected if it announces an oversized frame', async () => {
    const [leader, learner] = await linked();
    learner.sayRaw(Buffer.from([0x7f, 0xff, 0xff, 0xff, 1]));
    await eventually(() => leader.links.includes('closed'), { what: 'the link is closed' });
    expect(leader.warnings.join()).toContain('member_message_invalid');
    expect(leader.peers.invalidFrames).toBe(1);
  });
});

describe('the peer and election ports', () => {
  async function said(port: number, bytes: Buffer): Promise<void> {
    const socket = connect(port, '127.0.0.1', () => socket.write(bytes));
    socket.on('error', () => {}).resume();
    await once(socket, 'close');
  }

  test.each([
    ['a client', Buffer.from('srvr')],
    ['a browser', Buffer.from('GET / HTTP/1.1\r\n\r\n')],
    ['an empty frame', Buffer.alloc(4)],
    ['half a hello', Buffer.from([0, 0, 0, 3, 1, 2, 3])],
  ])('reject %s', async (_, bytes) => {
    const membership = await membershipOf([1, 2]);
    const party = await TestPeer.start(1, membership);
    await said(party.port('electionPort'), bytes);
    await said(party.port('peerPort'), bytes);
    expect(party.links).toEqual([]);
    expect(party.warnings[0]).toMatch(/^member_connection_refused.*\bprotocol\b/);
  });

  test('time out silent connections', async () => {
    const party = await TestPeer.start(1, await membershipOf([1, 2]), { config: { connectTimeoutMs: 50 } });
    await said(party.port('peerPort'), Buffer.alloc(0));
  });

  test('serve members despite many silent connections', async () => {
    const membership = await membershipOf([1, 2]);
    const leader = await TestPeer.start(1, membership, { config: { connectTimeoutMs: 60_000 } });
    const silent = Array.from({ length: 100 }, () => connect(leader.port('peerPort'), '127.0.0.1'));
    for (const socket of silent) socket.on('error', () => {});
    const learner = await TestPeer.start(2, membership);
    await learner.follow(leader);
    for (const socket of silent) socket.destroy();
  });

  test('fail the start with port_in_use if they are taken', async () => {
    const membership = await membershipOf([1, 2]);
    await TestPeer.start(1, membership);
    await expect(TestPeer.start(1, membership)).rejects.toMatchObject({ code: 'port_in_use' });
  });
});

describe('a black-holed connection', () => {
  test('is detected and reopened, and the lost notification is resent', async () => {
    const membership = await membershipOf([1, 2]);
    const second = await TestPeer.start(2, membership);
    const proxy = await startFaultProxy(second.port('electionPort'));
    const [one, two] = membership.members;
    const place = `127.0.0.1:${second.port('peerPort')}:${proxy.port}`;
    const seen = { version: 0, members: [one, { ...two, place }] } as Membership;
    const first = await TestPeer.start(1, seen);
    first.notify(2, 1);
    await eventually(() => second.notifications.length === 1, { what: 'the notification arrives' });
    const accepted = proxy.accepted;
    proxy.stall();
    first.notify(2, 2);
    await eventually(() => proxy.accepted > accepted, { what: 'the member reconnects' });
    proxy.resume();
    await eventually(() => second.notifications.at(-1)?.round === 2, { what: 'the notification is resent' });
  });
});

describe('a membership change', () => {
  test('connects to added members and disconnects from removed ones', async () => {
    const membership = await membershipOf([1, 2, 3]);
    const pair = { version: 0, members: membership.members.slice(0, 2) };
    const [first, second, third] = [
      await TestPeer.start(1, pair),
      await TestPeer.start(2, membership),
      await TestPeer.start(3, membership),
    ];
    first.peers.reconfigured({ version: 5, members: membership.members.filter(({ id }) => id !== 2) });
    first.notify(2, 1);
    first.notify(3, 2);
    await eventually(() => third.notifications.length === 1, { what: 'the new member receives the notification' });
    expect(second.notifications).toEqual([]);
  });
});

async function linked(options: TestPeerOptions = {}): Promise<[TestPeer, TestPeer, Membership]> {
  const membership = await membershipOf([1, 2]);
  const [leader, learner] = [await TestPeer.start(1, membership, options), await TestPeer.start(2, membership)];
  await learner.follow(leader);
  return [leader, learner, membership];
}
