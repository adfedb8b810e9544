import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { fromBase64Url, sha256, toBase64Url, toHex } from '#crypto';
import { SESSION_COOKIE } from '#node/api';
import { CHALLENGE_LIFETIME_MS, Challenges } from '../../../../dashboard/security/challenges.ts';
import {
  readSessionToken,
  SESSION_ABSOLUTE_MS,
  SESSION_IDLE_MS,
  Sessions,
} from '../../../../dashboard/security/sessions.ts';
import { backend, FakeServices, idOf, personOf } from '../fake-services.ts';
import {
  ManualClock,
  setBack,
  signatureOver,
  startTestDashboard,
  trySignIn,
  type TestDashboard,
  type TestResponse,
} from '../harness.ts';

const maria = personOf('maria');
const bob = personOf('bob');
const LIMITS = { sessionsPerAccountMax: 3, sessionsMax: 6 };

describe('the session table', () => {
  const table = (): {
    sessions: Sessions;
    clock: ManualClock;
    open: (name: string, tentative?: boolean) => string;
  } => {
    const clock = new ManualClock();
    const sessions = new Sessions(backend, clock, LIMITS);
    const open = (name: string, tentative = false): string =>
      sessions.open(idOf(name), idOf(`key of ${name}`), tentative)?.token ?? 'refused';
    return { sessions, clock, open };
  };

  it('issues 256-bit tokens and stores only their hashes', () => {
    const { sessions, open } = table();
    const kept = vi.spyOn(Map.prototype, 'set');
    const tokens = [open('maria'), open('maria'), open('bob')];
    const stored = JSON.stringify(kept.mock.calls.map(([key, value]: unknown[]) => [key, value]));
    kept.mockRestore();
    expect(new Set(tokens).size).toBe(3);
    for (const token of tokens) {
      const bytes = fromBase64Url(token);
      expect(bytes).toHaveLength(32);
      expect(stored).not.toContain(token);
      expect(stored).not.toContain(toHex(bytes));
      expect(stored).toContain(toHex(sha256(bytes)));
    }
    expect(sessions.use(tokens[0] ?? '')?.account).toBe(toHex(idOf('maria')));
  });

  it('ends an idle session, counting from its last use', () => {
    const { sessions, clock, open } = table();
    const token = open('maria');
    clock.advance(SESSION_IDLE_MS - 1);
    expect(sessions.use(token)).toBeDefined();
    clock.advance(SESSION_IDLE_MS - 1);
    expect(sessions.use(token)).toBeDefined();
    clock.advance(SESSION_IDLE_MS);
    expect(sessions.use(token)).toBeUndefined();
    expect(sessions.size).toBe(0);
  });

  it('ends a session at its absolute limit, even if it is in constant use', () => {
    const { sessions, clock, open } = table();
    const token = open('maria');
    for (let usedMs = 0; usedMs < SESSION_ABSOLUTE_MS - 600_000; usedMs += 600_000) {
      clock.advance(600_000);
      expect(sessions.use(token)).toBeDefined();
    }
    clock.advance(600_000);
    expect(sessions.use(token)).toBeUndefined();
  });

  it('ends the least recently used session when an account exceeds its limit', () => {
    const { sessions, open } = table();
    const [first, second, third] = [open('maria'), open('maria'), open('maria')];
    sessions.use(first);
    const fourth = open('maria');
    expect([first, second, third, fourth].map((token) => sessions.use(token) !== undefined)).toEqual([
      true,
      false,
      true,
      true,
    ]);
  });

  it('does not let unapproved accounts fill the table', () => {
    const { sessions, open } = table();
    const approved = open('maria');
    for (let stranger = 0; stranger < 50; stranger++) open(`stranger ${stranger}`, true);
    expect(sessions.size).toBe(LIMITS.sessionsMax);
    expect(sessions.use(approved)).toBeDefined();
    expect(sessions.use(open('bob'))).toBeDefined();
  });

  it("refuses a new session rather than ending another approved account's session", () => {
    const { sessions, open } = table();
    const tokens = Array.from({ length: LIMITS.sessionsMax }, (_, index) => open(`doctor ${index}`));
    expect(open('one more')).toBe('refused');
    for (const token of tokens) expect(sessions.use(token)).toBeDefined();
  });

  it.each(['', 'x', 'A'.repeat(42), 'A'.repeat(44), `${'A'.repeat(42)}B`, '\u0000'.repeat(43), '__proto__'])(
    'treats %j as no token',
    (token) => {
      const { sessions, open } = table();
      open('maria');
      expect(sessions.use(token)).toBeUndefined();
      sessions.end(token);
      expect(sessions.size).toBe(1);
    },
  );
});

describe('the token of a request', () => {
  it.each([
    [{ authorization: 'Bearer abc' }, { token: 'abc', from: 'bearer' }],
    [{ authorization: 'Bearer ' }, undefined],
    [{ authorization: 'Basic abc' }, undefined],
    [{ cookie: `${SESSION_COOKIE}=abc` }, { token: 'abc', from: 'cookie' }],
    [{ cookie: `a=b; ${SESSION_COOKIE}=abc; c=d` }, { token: 'abc', from: 'cookie' }],
    [{ cookie: `x${SESSION_COOKIE}=abc` }, undefined],
    [{ cookie: `${SESSION_COOKIE}=abc; ${SESSION_COOKIE}=def` }, undefined],
    [
      { authorization: 'Bearer abc', cookie: `${SESSION_COOKIE}=def` },
      { token: 'abc', from: 'bearer' },
    ],
    [{}, undefined],
  ])('parses %j as %j', (headers, expected) => {
    expect(readSessionToken(headers)).toEqual(expected);
  });
});

describe('challenges', () => {
  it('issues unique 32-byte challenges that are valid once, for one person, for a minute', () => {
    const clock = new ManualClock();
    const challenges = new Challenges(backend, clock);
    const { challenge, expiresAtMs } = challenges.issue(maria.id);
    expect(challenge).toHaveLength(32);
    expect(expiresAtMs).toBe(clock.now() + CHALLENGE_LIFETIME_MS);
    expect(challenges.issue(maria.id).challenge).not.toEqual(challenge);
    expect(challenges.redeem(bob.id, challenge)).toBe('invalid');
    expect(challenges.redeem(maria.id, challenge)).toBe('redeemed');
    expect(challenges.redeem(maria.id, challenge)).toBe('invalid');
    const late = challenges.issue(maria.id).challenge;
    clock.advance(CHALLENGE_LIFETIME_MS);
    expect(challenges.redeem(maria.id, late)).toBe('invalid');
  });

  it('rejects a challenge that was modified, truncated or issued by another server instance', () => {
    const clock = new ManualClock();
    const challenges = new Challenges(backend, clock);
    const { challenge } = challenges.issue(maria.id);
    for (let byte = 0; byte < challenge.length; byte++) {
      const forged = Uint8Array.from(challenge);
      forged[byte] = (forged[byte] ?? 0) ^ 1;
      expect(challenges.isOpen(maria.id, forged)).toBe(false);
    }
    expect(challenges.isOpen(maria.id, challenge.subarray(1))).toBe(false);
    expect(new Challenges(backend, clock).isOpen(maria.id, challenge)).toBe(false);
    expect(challenges.isOpen(maria.id, challenge)).toBe(true);
  });

  it('stay used when the clock is set back', () => {
    const clock = new ManualClock();
    const challenges = new Challenges(backend, clock);
    const { challenge } = challenges.issue(maria.id);
    challenges.redeem(maria.id, challenge);
    clock.advance(CHALLENGE_LIFETIME_MS);
    challenges.redeem(bob.id, challenges.issue(bob.id).challenge);
    setBack(clock, CHALLENGE_LIFETIME_MS);
    expect(challenges.redeem(maria.id, challenge)).toBe('invalid');
  });

  it('are stored only after use, in a bounded table whose entries expire', () => {
    const clock = new ManualClock();
    const challenges = new Challenges(backend, clock, 2);
    const redeem = (): string => challenges.redeem(maria.id, challenges.issue(maria.id).challenge);
    expect([redeem(), redeem(), redeem()]).toEqual(['redeemed', 'redeemed', 'full']);
    clock.advance(CHALLENGE_LIFETIME_MS);
    expect(redeem()).toBe('redeemed');
  });

  it('unapproved accounts cannot use up the challenges available to approved accounts', () => {
    const challenges = new Challenges(backend, new ManualClock(), 2);
    const redeem = (isApproved: boolean): string =>
      challenges.redeem(maria.id, challenges.issue(maria.id).challenge, isApproved);
    expect([redeem(false), redeem(false), redeem(true)]).toEqual(['redeemed', 'full', 'redeemed']);
  });
});

describe('signing in', () => {
  let served: TestDashboard;

  beforeEach(async () => {
    served = await startTestDashboard();
    served.services.addAccount(maria);
  });

  afterEach(async () => served.dashboard.stop());

  const state = (token: string | undefined, headers: Record<string, string> = {}): Promise<TestResponse> =>
    served.ask({
      method: 'POST',
      path: '/api/v1/state',
      json: { keys: [toHex(idOf('key'))] },
      token,
      headers,
    });

  const answer = (challenge: string, signature: string, person = maria): Promise<TestResponse> =>
    served.ask({
      method: 'POST',
      path: '/api/v1/session',
      json: { person: toHex(person.id), challenge, signature },
    });

  const challengeFor = async (person = maria): Promise<string> => {
    const json = { person: toHex(person.id) };
    const reply = await served.ask({ method: 'POST', path: '/api/v1/session/challenge', json });
    return reply.json<{ challenge: string }>().challenge;
  };

  it('gives a program a token and no cookie', async () => {
    const reply = await trySignIn(served.ask, served.services, maria);
    expect(reply.status).toBe(200);
    expect(reply.headers['set-cookie']).toBeUndefined();
    expect((await state(reply.json<{ token: string }>().token)).status).toBe(200);
  });

  it('refuses a sign-in while the table of sessions or of used challenges is full', async () => {
    await served.dashboard.stop();
    served = await startTestDashboard({ limits: { sessionsMax: 1 } });
    for (const person of [maria, bob]) served.services.addAccount(person);
    const token = await served.signIn(maria);
    const full = { error: { code: 'sessions-full' } };
    expect((await trySignIn(served.ask, served.services, bob)).json()).toMatchObject(full);
    await served.ask({ method: 'DELETE', path: '/api/v1/session', token });
    using _redeem = vi.spyOn(Challenges.prototype, 'redeem').mockReturnValueOnce('full');
    expect((await trySignIn(served.ask, served.services, bob)).json()).toMatchObject(full);
    expect((await trySignIn(served.ask, served.services, bob)).status).toBe(200);
  });

  it('gives a browser a cookie that no script can read, and no token', async () => {
    const publicOrigin = 'https://north.example';
    await served.dashboard.stop();
    served = await startTestDashboard({ options: { publicOrigin, behindProxy: true } });
    served.services.addAccount(maria);
    const headers = { origin: publicOrigin, host: 'north.example' };
    const reply = await trySignIn(served.ask, served.services, maria, headers);
    expect(reply.json()).toMatchObject({ token: '' });
    const cookie = reply.headers['set-cookie']?.[0] ?? '';
    for (const part of ['__Host-phr-session=', 'Secure', 'HttpOnly', 'SameSite=Strict', 'Path=/']) {
      expect(cookie).toContain(part);
    }
    expect(cookie).not.toMatch(/domain/i);
    const sent = cookie.split(';')[0] ?? '';
    expect((await state(undefined, { ...headers, cookie: sent })).status).toBe(200);
    // An unsafe request without an origin is not authenticated by its cookie.
    expect((await state(undefined, { cookie: sent })).status).toBe(401);
    const left = await served.ask({
      method: 'DELETE',
      path: '/api/v1/session',
      headers: { ...headers, cookie: sent },
    });
    expect(left.status).toBe(204);
    expect(left.headers['set-cookie']?.[0]).toContain('Max-Age=0');
    expect(left.headers['clear-site-data']).toBe('"cache"');
    expect((await state(undefined, { ...headers, cookie: sent })).status).toBe(401);
  });

  it('sets a cookie without `Secure` over local plain HTTP, because Safari would reject it otherwise', async () => {
    const headers = { origin: served.origin };
    const reply = await trySignIn(served.ask, served.services, maria, headers);
    const cookie = reply.headers['set-cookie']?.[0] ?? '';
    expect(cookie).toMatch(/^phr-session=[^;]{43}; Path=\/; HttpOnly; SameSite=Strict$/);
    const sent = cookie.split(';')[0] ?? '';
    expect((await state(undefined, { ...headers, cookie: sent })).status).toBe(200);
    expect((await state(undefined, { ...headers, cookie: `__Host-${sent}` })).status).toBe(401);
  });

  it.each(['cookie', 'bearer'])('ends the previous session sent by %s, whoever signs in', async (by) => {
    served.services.addAccount(bob);
    for (const person of [maria, bob]) {
      const headers = by === 'cookie' ? { origin: served.origin } : {};
      const first = await trySignIn(served.ask, served.services, maria, headers);
      const old: Record<string, string> =
        by === 'cookie'
          ? { ...headers, cookie: first.headers['set-cookie']?.[0]?.split(';')[0] ?? '' }
          : { authorization: `Bearer ${first.json<{ token: string }>().token}` };
      expect((await state(undefined, old)).status).toBe(200);
      expect((await trySignIn(served.ask, served.services, person, old)).status).toBe(200);
      expect((await state(undefined, old)).status).toBe(401);
    }
  });

  it('keeps the previous session if the sign-in is refused', async () => {
    const token = await served.signIn(maria);
    const wrong = { ...maria, secretKey: bob.secretKey };
    const headers = { authorization: `Bearer ${token}` };
    expect((await trySignIn(served.ask, served.services, wrong, headers)).status).toBe(401);
    expect((await state(token)).status).toBe(200);
  });

  it('refuses a challenge that was already used', async () => {
    const challenge = await challengeFor();
    const signature = signatureOver(served.services, maria, challenge);
    expect((await answer(challenge, signature)).status).toBe(200);
    expect((await answer(challenge, signature)).status).toBe(401);
  });

  it('refuses a challenge after a minute', async () => {
    const challenge = await challengeFor();
    served.clock.advance(CHALLENGE_LIFETIME_MS);
    expect((await answer(challenge, signatureOver(served.services, maria, challenge))).status).toBe(401);
  });

  it('refuses a signature by another person, for another chain or node, or over an empty message', async () => {
    const challenge = await challengeFor();
    const { services } = served;
    const elsewhere = Object.assign(new FakeServices(), { nodeId: idOf('another node') });
    const otherChain = Object.assign(new FakeServices(), { chainId: idOf('another chain') });
    const signatures = [
      signatureOver(services, { ...bob, id: maria.id }, challenge),
      signatureOver(elsewhere, maria, challenge),
      signatureOver(otherChain, maria, challenge),
      signatureOver(services, maria, toBase64Url(idOf('no challenge'))),
      toBase64Url(new Uint8Array(64)),
    ];
    for (const signature of signatures) expect((await answer(challenge, signature)).status).toBe(401);
    // The failed attempts above did not consume the challenge, so an attacker cannot use them to lock a user
    // out.
    expect((await answer(challenge, signatureOver(services, maria, challenge))).status).toBe(200);
  });

  it('refuses signatures and challenges of the wrong length as malformed', async () => {
    const challenge = await challengeFor();
    expect((await answer(challenge, 'AAAA')).status).toBe(400);
    expect((await answer('AAAA', 'A'.repeat(86))).status).toBe(401);
  });

  it('gives the same response for an unknown person and a wrong signature', async () => {
    const reply = await trySignIn(served.ask, served.services, bob);
    expect([reply.status, reply.json()]).toMatchObject([401, { error: { code: 'unauthorized' } }]);
  });

  it.each(['refused', 'suspended', 'revoked'] as const)(
    'tells an account that it is %s, and opens no session',
    async (is) => {
      served.services.addAccount(maria, is);
      const reply = await trySignIn(served.ask, served.services, maria);
      expect([reply.status, reply.json()]).toMatchObject([
        403,
        { error: { code: 'forbidden', facts: { state: is } } },
      ]);
    },
  );

  it('gives a suspended account a read-only ledger session on request, until it is reinstated', async () => {
    served.services.addAccount(maria, 'suspended');
    const reply = await trySignIn(served.ask, served.services, maria, {}, { toObject: true });
    const { token } = reply.json<{ token: string }>();
    expect((await state(token)).status).toBe(200);
    const wraps = await served.ask({ method: 'GET', path: '/api/v1/wraps', token });
    expect([wraps.status, wraps.json()]).toMatchObject([403, { error: { facts: { state: 'suspended' } } }]);
    served.services.addAccount(maria, 'active');
    expect((await state(token)).status).toBe(401);
  });

  it('ends sessions when the account is suspended, and does not revive them when it is reinstated', async () => {
    const token = await served.signIn(maria);
    served.services.addAccount(maria, 'suspended');
    served.services.emit({ kind: 'block', block: served.services.blockEvent(129) });
    served.services.addAccount(maria, 'active');
    expect((await state(token)).status).toBe(401);
  });

  it("also ends a suspended account's session at its next request", async () => {
    const token = await served.signIn(maria);
    served.services.addAccount(maria, 'suspended');
    expect((await state(token)).status).toBe(401);
    served.services.addAccount(maria, 'active');
    expect((await state(token)).status).toBe(401);
  });

  it.each(['at once', 'at the next request'])(
    'ends only the sessions opened with a replaced key %s',
    async (when) => {
      served.services.addAccount(bob);
      const [token, other] = [await served.signIn(maria), await served.signIn(bob)];
      const rotated = personOf('maria with new keys');
      const next = { ...rotated, id: maria.id };
      served.services.addAccount(next);
      if (when === 'at once') served.services.emit({ kind: 'block', block: served.services.blockEvent(129) });
      const status = async (bearer: string): Promise<number> => (await state(bearer)).status;
      expect(await status(token)).toBe(401);
      // Restoring the key does not restore its sessions.
      served.services.addAccount(maria);
      expect([await status(token), await status(other)]).toEqual([401, 200]);
      served.services.addAccount(next);
      expect(await status(await served.signIn(next))).toBe(200);
      expect((await trySignIn(served.ask, served.services, maria)).status).toBe(401);
    },
  );

  it("does not end other people's sessions", async () => {
    served.services.addAccount(bob);
    const [ofMaria, ofBob] = [await served.signIn(maria), await served.signIn(bob)];
    served.services.addAccount(maria, 'revoked');
    expect((await state(ofMaria)).status).toBe(401);
    expect((await state(ofBob)).status).toBe(200);
  });

  it('ends a session on idle timeout and on sign-out', async () => {
    const token = await served.signIn(maria);
    served.clock.advance(SESSION_IDLE_MS);
    expect((await state(token)).status).toBe(401);
    const second = await served.signIn(maria);
    expect((await served.ask({ method: 'DELETE', path: '/api/v1/session', token: second })).status).toBe(204);
    expect((await state(second)).status).toBe(401);
  });
});
