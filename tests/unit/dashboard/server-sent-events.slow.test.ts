import { request, type IncomingMessage } from 'node:http';
import { afterEach, describe, expect, it } from 'vitest';
import { blockEventSchema, latestEventsSchema } from '#node/api';
import { statusSchema } from '#client/sdk';
import {
  BATCHED_STREAMS_MIN,
  RECENT_BLOCKS_MAX,
  SSE_HEARTBEAT_MS,
} from '../../../dashboard/server-sent-events.ts';
import { UNWATCHED_MS } from '../../../dashboard/security/wrapping-key.ts';
import { idOf, personOf } from './fake-services.ts';
import { eventually, setBack, startTestDashboard, transactionOf, type TestDashboard } from './harness.ts';

const running: TestDashboard[] = [];

async function serve(init: Parameters<typeof startTestDashboard>[0] = {}): Promise<TestDashboard> {
  const served = await startTestDashboard(init);
  running.push(served);
  return served;
}

afterEach(async () => {
  for (const served of running.splice(0)) await served.dashboard.stop();
});

interface Viewer {
  status: number;
  response: IncomingMessage;
  events: { event: string; id: string | undefined; data: string }[];
  hasEnded: () => boolean;
  leave: () => void;
}

function view(served: TestDashboard, headers: Record<string, string> = {}, query = ''): Promise<Viewer> {
  const { promise, resolve, reject } = Promise.withResolvers<Viewer>();
  const sent = request(
    { host: '127.0.0.1', port: served.port, path: `/api/v1/events${query}`, agent: false, headers },
    (response) => {
      const events: Viewer['events'] = [];
      let rest = '';
      let ended = false;
      response.on('data', (chunk: Buffer) => {
        const parts = (rest + chunk.toString()).split('\n\n');
        rest = parts.pop() ?? '';
        for (const part of parts) {
          const fields = new Map(
            part.split('\n').map((line): [string, string] => {
              const [name = '', ...value] = line.split(': ');
              return [name, value.join(': ')];
            }),
          );
          const event = fields.get('event');
          if (event !== undefined)
            events.push({ event, id: fields.get('id'), data: fields.get('data') ?? '' });
        }
      });
      response.on('error', () => (ended = true));
      response.on('close', () => (ended = true));
      resolve({
        status: response.statusCode ?? 0,
        response,
        events,
        hasEnded: () => ended,
        leave: () => sent.destroy(),
      });
    },
  );
  sent.on('error', reject);
  sent.end();
  return promise;
}

const heightsOf = (viewer: Viewer): number[] =>
  viewer.events.filter(({ event }) => event === 'block').map(({ id }) => Number(id));

/** Stops the server, and returns every status that the viewer got. */
async function statusesOf(served: TestDashboard, viewer: Viewer) {
  await served.dashboard.stop();
  await eventually(viewer.hasEnded).toBe(true);
  return viewer.events.flatMap(({ event, data }) =>
    event === 'status' ? statusSchema.parse(JSON.parse(data)) : [],
  );
}

async function signedIn(served: TestDashboard, name: string, state: 'active' | 'pending' = 'active') {
  served.services.addAccount(personOf(name), state);
  return { authorization: `Bearer ${await served.signIn(personOf(name))}` };
}

describe('polling', () => {
  const poll = async (served: TestDashboard, headers: Record<string, string> = {}) =>
    latestEventsSchema.parse((await served.ask({ path: '/api/v1/events/latest', headers })).json());

  it('returns newer blocks, and announces a message once, only to its reader', async () => {
    const served = await serve();
    const [alice, bob] = [await signedIn(served, 'alice'), await signedIn(served, 'bob')];
    for (const height of [1, 2, 3])
      served.services.emit({ kind: 'block', block: served.services.blockEvent(height) });
    expect(await poll(served, { 'last-event-id': '2' })).toMatchObject({
      blocks: [{ height: 3 }],
      session: 'none',
    });
    for (const headers of [alice, bob]) await poll(served, headers);
    served.services.emit({ kind: 'advice', reader: personOf('alice').id });
    const told = [];
    for (const headers of [bob, alice, alice]) told.push((await poll(served, headers)).hasAdvice);
    expect(told).toEqual([false, true, false]);
  });

  it('reports a signed-out session differently from a session that a suspension closed', async () => {
    const served = await serve();
    const [alice, bob] = [await signedIn(served, 'alice'), await signedIn(served, 'bob')];
    expect((await poll(served, alice)).session).toBe('live');
    await served.ask({ method: 'DELETE', path: '/api/v1/session', headers: alice });
    served.services.addAccount(personOf('bob'), 'suspended');
    const states = [];
    for (const headers of [alice, bob, bob]) states.push((await poll(served, headers)).session);
    expect(states).toEqual(['ended', 'closed', 'closed']);
  });

  it('keeps the wrapping key alive for page reloads, until polling stops', async () => {
    const served = await serve();
    const headers = await signedIn(served, 'alice');
    const key = async () => (await served.ask({ path: '/api/v1/session/wrapping-key', headers })).json();
    const first = await key();
    for (let i = 0; i < 3; i++) {
      served.clock.advance(UNWATCHED_MS / 2);
      await poll(served, headers);
    }
    expect(await key()).toEqual(first);
    served.clock.advance(UNWATCHED_MS);
    expect(await key()).not.toEqual(first);
  });
});

it('gives a trusted address higher rate limits', async () => {
  const options = { behindProxy: true, trustedNetworks: ['198.51.100.0/24'] };
  const served = await serve({ limits: { addressRate: { perSecond: 1, burst: 1 } }, options });
  const statuses = [];
  for (const address of ['198.51.100.7', '198.51.100.7', '203.0.113.9', '203.0.113.9'])
    statuses.push(
      (await served.ask({ path: '/api/v1/status', headers: { 'x-forwarded-for': address } })).status,
    );
  expect(statuses).toEqual([200, 200, 200, 429]);
});

describe('an event stream', () => {
  it('sends the status and recent blocks at once, and then new events', async () => {
    const served = await serve();
    for (let height = 1; height <= RECENT_BLOCKS_MAX + 5; height++) {
      served.services.emit({ kind: 'block', block: served.services.blockEvent(height) });
    }
    const viewer = await view(served);
    expect(viewer.response.headers['content-type']).toBe('text/event-stream; charset=utf-8');
    await eventually(() => heightsOf(viewer).length).toBe(RECENT_BLOCKS_MAX);
    expect(viewer.events[0]?.event).toBe('status');
    expect(heightsOf(viewer)[0]).toBe(6);
    served.services.emit({ kind: 'block', block: served.services.blockEvent(26) });
    served.services.emit({ kind: 'status', status: served.services.statusWith(2) });
    served.services.emit({ kind: 'peer', node: idOf('East Clinic'), state: 'down' });
    await eventually(() => viewer.events.at(-1)?.event).toBe('peer');
    const [block, status, peer] = viewer.events.slice(-3).map(({ data }) => JSON.parse(data) as unknown);
    expect(blockEventSchema.parse(block).height).toBe(26);
    expect(statusSchema.parse(status).condition).toBe('stopped');
    expect(peer).toEqual({ node: Buffer.from(idOf('East Clinic')).toString('hex'), state: 'down' });
    viewer.leave();
  });

  it("sends an advice notification only to the stream of the note's signed-in reader", async () => {
    const served = await serve();
    const [alice, bob] = [personOf('alice'), personOf('bob')];
    const viewers = [await view(served)];
    for (const person of [alice, bob]) {
      served.services.addAccount(person, 'active');
      viewers.push(await view(served, { authorization: `Bearer ${await served.signIn(person)}` }));
    }
    served.services.emit({ kind: 'advice', reader: alice.id });
    served.services.emit({ kind: 'block', block: served.services.blockEvent(1) });
    await eventually(() => viewers.flatMap(heightsOf)).toEqual([1, 1, 1]);
    const told = viewers.map(({ events }) => events.some(({ event }) => event === 'advice'));
    expect(told).toEqual([false, true, false]);
  });

  it('replays missed blocks when a client reconnects', async () => {
    const served = await serve();
    for (let height = 1; height <= 5; height++) {
      served.services.emit({ kind: 'block', block: served.services.blockEvent(height) });
    }
    const viewer = await view(served, { 'last-event-id': '3' });
    await eventually(() => heightsOf(viewer)).toEqual([4, 5]);
    viewer.leave();
  });

  it('gets heartbeats, and status changes that happen without an event', async () => {
    const served = await serve();
    const viewer = await view(served);
    await eventually(() => viewer.events.length).toBe(1);
    served.clock.advance(SSE_HEARTBEAT_MS);
    await eventually(() => viewer.events.length).toBeGreaterThan(1);
    const before = viewer.events.length;
    served.services.current = served.services.statusWith(2);
    served.clock.advance(1_000);
    await eventually(() => viewer.events.length).toBeGreaterThan(before);
    expect(viewer.events.at(-1)?.data).toContain('"stopped"');
    viewer.leave();
  });

  it('leaves blocks and progress out of a quiet stream, but not an outage', async () => {
    const served = await serve();
    const viewer = await view(served, {}, '?quiet');
    served.services.emit({ kind: 'block', block: served.services.blockEvent(1) });
    served.services.current = { ...served.services.current, height: 999, mempool: 7 };
    served.clock.advance(1_000);
    served.services.current = served.services.statusWith(2);
    served.clock.advance(1_000);
    await eventually(() => viewer.events.map(({ event }) => event)).toEqual(['status', 'beat', 'status']);
    expect(viewer.events.at(-1)?.data).toContain('"stopped"');
    viewer.leave();
  });

  it('gets heartbeats after the clock is set back', async () => {
    const served = await serve();
    const viewer = await view(served);
    served.clock.advance(1_000);
    setBack(served.clock, 60_000);
    served.clock.advance(SSE_HEARTBEAT_MS);
    expect(await statusesOf(served, viewer)).toHaveLength(3);
  });

  it('sends each percent of indexing, and its end, to a quiet stream', async () => {
    const served = await serve();
    const viewer = await view(served, {}, '?quiet');
    for (const done of [1, 2, 500, undefined]) {
      served.services.current = served.services.statusWith(4, done ? { indexing: { done, all: 1000 } } : {});
      served.clock.advance(1_000);
    }
    const statuses = await statusesOf(served, viewer);
    expect(statuses.map(({ indexing }) => indexing?.done)).toEqual([undefined, 1, 500, undefined]);
  });

  it("tells a quiet stream when a guest's own node goes, and when it is back", async () => {
    const served = await serve();
    const viewer = await view(served, {}, '?quiet');
    const home = {
      member: '01'.repeat(32),
      name: 'north',
      url: 'https://north.example',
      hasPassphrases: true,
    };
    for (const isActive of [true, false]) {
      served.services.current = served.services.statusWith(4, { standsInFor: [{ ...home, isActive }] });
      served.clock.advance(1_000);
    }
    const statuses = await statusesOf(served, viewer);
    expect(statuses.map(({ standsInFor }) => standsInFor?.[0]?.isActive)).toEqual([undefined, true, false]);
  });

  it('says that the node is not ready while saves keep failing', async () => {
    const served = await serve();
    served.services.submit = () => Promise.reject(new Error('broken'));
    const json = transactionOf('person.register', 'pia');
    for (let i = 0; i < 3; i++) await served.ask({ method: 'POST', path: '/api/v1/transactions', json });
    const { status } = latestEventsSchema.parse((await served.ask({ path: '/api/v1/events/latest' })).json());
    const viewer = await view(served);
    served.services.emit({ kind: 'status', status: served.services.current });
    const statuses = [status, ...(await statusesOf(served, viewer))];
    expect(statuses.map(({ isReady }) => isReady)).toEqual([false, false, false]);
  });

  it('announces advice to a stream that was opened before the approval, until the sign-out', async () => {
    const served = await serve();
    const headers = await signedIn(served, 'pia', 'pending');
    const viewer = await view(served, headers);
    served.services.addAccount(personOf('pia'), 'active');
    served.services.emit({ kind: 'advice', reader: personOf('pia').id });
    await served.ask({ method: 'DELETE', path: '/api/v1/session', headers });
    served.services.emit({ kind: 'advice', reader: personOf('pia').id });
    await statusesOf(served, viewer);
    expect(viewer.events.map(({ event }) => event)).toEqual(['status', 'advice', 'session']);
  });

  it('the server runs no timers when no stream is open', async () => {
    const served = await serve();
    const idle = served.clock.timers;
    const viewer = await view(served);
    expect(served.clock.timers).toBe(idle + 1);
    viewer.leave();
    await eventually(() => {
      served.clock.advance(1_000);
      return served.clock.timers;
    }).toBe(idle);
  });

  it('counts streams by account, however many people share an address', async () => {
    const served = await serve({ limits: { streamsMax: 3, streamsPerAccountMax: 2 } });
    const [alice, bob] = [await signedIn(served, 'alice'), await signedIn(served, 'bob')];
    const views = [];
    for (const headers of [alice, alice, alice, bob, bob]) views.push(await view(served, headers));
    expect(views.map(({ status }) => status)).toEqual([200, 200, 503, 200, 503]);
    views[0]?.leave();
    await eventually(async () => (await view(served, bob)).status).toBe(200);
  });

  it('streams without an approved account use a separate pool, with a quota for each untrusted address', async () => {
    const options = { behindProxy: true, trustedNetworks: ['198.51.100.7'] };
    const served = await serve({ limits: { streamsMax: 8 }, options });
    const applicant = await signedIn(served, 'pia', 'pending');
    const [stranger, hospital] = [
      { 'x-forwarded-for': '203.0.113.9' },
      { 'x-forwarded-for': '198.51.100.7' },
    ];
    const doctor = { ...stranger, ...(await signedIn(served, 'alice')) };
    const statuses = [];
    for (const headers of [
      stranger,
      { ...stranger, ...applicant },
      hospital,
      hospital,
      hospital,
      hospital,
      doctor,
    ])
      statuses.push((await view(served, headers)).status);
    expect(statuses).toEqual([200, 503, 200, 200, 200, 503, 200]);
  });

  it('moves a stream to the unapproved pool when its session ends, and closes it if that pool is full', async () => {
    const served = await serve({ limits: { streamsMax: 2 } });
    const alice = await signedIn(served, 'alice');
    const views = [await view(served, alice), await view(served, alice)];
    await served.ask({ method: 'DELETE', path: '/api/v1/session', headers: alice });
    await eventually(() => views.map(({ events }) => events.at(-1)?.event)).toEqual(['session', 'session']);
    await eventually(() => views.map(({ hasEnded }) => hasEnded())).toEqual([false, true]);
    const bob = await signedIn(served, 'bob');
    expect([(await view(served, bob)).status, (await view(served, bob)).status]).toEqual([200, 200]);
  });

  it('sends every block once and in order when many streams are served in batches', async () => {
    const served = await serve();
    const views = await Promise.all(Array.from({ length: BATCHED_STREAMS_MIN }, () => view(served)));
    for (const height of [1, 2, 3])
      served.services.emit({ kind: 'block', block: served.services.blockEvent(height) });
    views.push(await view(served));
    await eventually(() => views.map(heightsOf)).toEqual(views.map(() => [1]));
    served.clock.advance(1_000);
    await eventually(() => views.map(heightsOf)).toEqual(views.map(() => [1, 2, 3]));
  });

  it('disconnects a client that does not read', async () => {
    const served = await serve();
    const viewer = await view(served);
    const reader = await view(served);
    viewer.response.pause();
    const long = served.services.statusWith(4, { phase: 'x'.repeat(64 * 1024) });
    // Send more data than the kernel's socket buffers and the server's buffer can hold together.
    for (let i = 0; i < 1000 && !viewer.hasEnded(); i++) {
      served.services.emit({ kind: 'status', status: { ...long, round: i } });
      await eventually(() => reader.events.length).toBeGreaterThan(i);
    }
    viewer.response.resume();
    await eventually(() => viewer.hasEnded()).toBe(true);
    expect(reader.hasEnded()).toBe(false);
    reader.leave();
  });

  it('ends every stream when the dashboard stops', async () => {
    const served = await startTestDashboard();
    const viewer = await view(served);
    await served.dashboard.stop();
    await eventually(() => viewer.hasEnded()).toBe(true);
  });

  it('refuses a stream for a cross-origin page', async () => {
    const served = await serve();
    expect((await view(served, { origin: 'http://evil.example' })).status).toBe(403);
    expect((await view(served, { host: 'evil.example' })).status).toBe(421);
  });
});
