import { afterEach, describe, expect, it } from 'vitest';
import { createLogger } from '../../../../node/runtime/logger.ts';
import { LINES_PER_MINUTE_MAX, SecurityLog } from '../../../../dashboard/security/security-log.ts';
import { hexOf, idOf, personOf } from '../fake-services.ts';
import {
  ManualClock,
  recordingLogger,
  startTestDashboard,
  trySignIn,
  type LogLine,
  type TestDashboard,
} from '../harness.ts';

const maria = personOf('maria');
const running: TestDashboard[] = [];

async function serve(init: Parameters<typeof startTestDashboard>[0] = {}): Promise<TestDashboard> {
  const served = await startTestDashboard(init);
  running.push(served);
  served.services.addAccount(maria);
  return served;
}

afterEach(async () => {
  for (const served of running.splice(0)) await served.dashboard.stop();
});

const linesOf = (served: TestDashboard, event: string): LogLine[] =>
  served.logger.lines.filter((line) => line.event === event);

describe('the log of a node', () => {
  it('records successful and failed sign-ins and sign-outs, linked by a pseudonym', async () => {
    const served = await serve();
    const token = await served.signIn(maria);
    const wrong = { ...maria, secretKey: personOf('bob').secretKey };
    expect((await trySignIn(served.ask, served.services, wrong)).status).toBe(401);
    await served.ask({ method: 'DELETE', path: '/api/v1/session', token });
    const [inLine] = linesOf(served, 'signed-in');
    expect(inLine).toMatchObject({ level: 'info', facts: { by: 'program', state: 'active' } });
    const [outLine] = linesOf(served, 'signed-out');
    expect(outLine?.facts['session']).toBe(inLine?.facts['session']);
    expect(outLine?.facts['account']).toBe(inLine?.facts['account']);
    expect(linesOf(served, 'sign-in-refused')).toMatchObject([
      { level: 'warn', facts: { status: 401, code: 'unauthorized', from: inLine?.facts['from'] } },
    ]);
  });

  it.each([
    [
      'a foreign host',
      { path: '/api/v1/status', headers: { host: 'evil.example' } },
      421,
      'host-refused',
      '',
    ],
    [
      'a foreign page',
      { path: '/api/v1/status', headers: { origin: 'http://evil.example' } },
      403,
      'origin-refused',
      '',
    ],
    ['no session', { path: '/api/v1/sessions' }, 401, 'unauthorized', 'GET /sessions'],
    ['a custom shape', { path: '/api/v1/ledger/x', isOwn: true }, 400, 'malformed', 'GET /ledger/:height'],
    ['another method', { path: '/api/v1/status', method: 'PUT' }, 405, 'method-refused', ''],
  ])(
    'records a refusal for %s',
    async (_, { isOwn, ...ask }: Record<string, unknown>, status, code, route) => {
      const served = await serve();
      const token = isOwn === true ? await served.signIn(maria) : undefined;
      const reply = await served.ask({ path: '/', ...ask, token });
      expect(reply.status).toBe(status);
      expect(linesOf(served, 'request-refused')).toMatchObject([
        { level: 'warn', facts: { status, code, route } },
      ]);
    },
  );

  it('records rate-limited requests, and counts the lines that it suppresses', async () => {
    const served = await serve({ limits: { addressRate: { perSecond: 0.001, burst: 1 } } });
    const ask = () => served.ask({ path: '/api/v1/status' });
    await ask();
    for (let i = 0; i < LINES_PER_MINUTE_MAX + 7; i++) expect((await ask()).status).toBe(429);
    expect(linesOf(served, 'request-refused')).toHaveLength(LINES_PER_MINUTE_MAX);
    served.clock.advance(60_000);
    await ask();
    expect(linesOf(served, 'request-refused').at(-1)?.facts).toMatchObject({
      code: 'rate-limited',
      leftOut: 7,
    });
  });

  it('records unlock attempts with unknown ids, and changes of credentials', async () => {
    const served = await serve();
    const token = await served.signIn(maria);
    const json = { lookup: hexOf('lookup') };
    const unlock = () => served.ask({ method: 'POST', path: '/api/v1/unlock', json });
    await unlock();
    expect(linesOf(served, 'unlock-missed')).toHaveLength(1);
    const wrap = { ...json, kind: 'passphrase', box: 'AAAA', label: 'AAAA' };
    await served.ask({
      method: 'POST',
      path: '/api/v1/wraps',
      json: await served.signed(maria, wrap),
      token,
    });
    await unlock();
    expect(linesOf(served, 'unlock-missed')).toHaveLength(1);
    for (let i = 0; i < 2; i++)
      await served.ask({
        method: 'POST',
        path: '/api/v1/wraps/removal',
        json: await served.signed(maria, json),
        token,
      });
    expect(linesOf(served, 'way-in-added')).toHaveLength(1);
    expect(linesOf(served, 'way-in-removed')).toHaveLength(1);
  });

  it("contains no person's id, address, token or client-supplied text", async () => {
    const served = await serve();
    const token = await served.signIn(maria);
    const headers = { 'user-agent': 'agent-canary', origin: 'http://origin-canary.example' };
    await served.ask({ path: `/api/v1/path-canary?query-canary=1`, headers });
    await served.ask({ path: '/api/v1/status', headers: { host: 'host-canary.example' } });
    await served.ask({ method: 'DELETE', path: `/api/v1/people/${hexOf('bob')}/sessions`, token });
    await served.ask({
      method: 'POST',
      path: '/api/v1/state',
      json: { 'field-canary': 'value-canary' },
      token,
    });
    expect(linesOf(served, 'request-refused').length).toBeGreaterThanOrEqual(4);
    const text = JSON.stringify(served.logger.lines);
    for (const secret of ['canary', hexOf('maria'), hexOf('bob'), '127.0.0.1', token])
      expect(text, secret).not.toContain(secret);
  });

  it('links the lines of one request by its number', async () => {
    const served = await serve();
    await served.ask({ path: '/api/v1/sessions' });
    await served.ask({ path: '/api/v1/sessions' });
    const [first, second] = linesOf(served, 'request-refused').map(({ facts }) => facts['request']);
    expect(first).not.toBe(second);
    expect(linesOf(served, 'request-answered').map(({ facts }) => facts['request'])).toEqual([first, second]);
  });
});

describe('the pseudonyms of a log', () => {
  it('gives a person a stable pseudonym within a process, which differs between people and between processes', () => {
    const pseudonymsOf = (key: string, names: string[]): unknown[] => {
      const logger = recordingLogger();
      const log = new SecurityLog(logger, new ManualClock(), idOf(key));
      const from = { request: 1, address: '192.0.2.1' };
      for (const name of names) log.note({ name: 'signed-in' }, { ...from, account: idOf(name) });
      return logger.lines.map(({ facts }) => facts['account']);
    };
    const [one, again, other] = pseudonymsOf('key', ['maria', 'maria', 'bob']);
    expect(again).toBe(one);
    expect(other).not.toBe(one);
    expect(pseudonymsOf('another key', ['maria'])).not.toContain(one);
  });

  it.each([true, false])(
    'a line with a doctor’s address does not reveal that of a patient who shares it (sign-ins are named: %s)',
    (isNamed) => {
      const logger = recordingLogger();
      const [doctor, patient] = [idOf('doctor'), idOf('patient')];
      const log = new SecurityLog(logger, new ManualClock(), idOf('key'), (id) => isNamed && id === doctor);
      const from = (account: Uint8Array) => ({ request: 1, address: '192.0.2.7', ip: '192.0.2.7', account });
      for (const name of ['second-factor-waived', 'signed-in', 'unlock-missed', 'openid-signed-in'])
        log.note({ name }, from(doctor));
      log.refused({ route: 'POST /state', status: 403, code: 'forbidden' }, from(doctor));
      log.note({ name: 'signed-in' }, from(patient));
      const lines = logger.lines.map(({ facts }) => facts);
      const located = new Set(lines.flatMap(({ ip, account }) => (ip && account ? [account] : [])));
      expect(lines.filter((line) => line['from'] && located.has(line['account']))).toEqual([]);
      expect([lines[0]['ip'], lines.at(-1)['from']]).toEqual(['192.0.2.7', expect.any(String)]);
    },
  );

  it('each log entry stays on one line of JSON, whatever its values contain', () => {
    const written: string[] = [];
    const logger = createLogger(
      { level: 'info', name: 'north' },
      { write: (line) => void written.push(line) },
    );
    logger.warn({ code: 'a\r\nb","event":"forged\u2028' }, 'request-refused');
    const [line = ''] = written;
    expect(written).toHaveLength(1);
    expect(line.trimEnd()).not.toMatch(/[\r\n]/);
    const read = JSON.parse(line) as Record<string, unknown>;
    expect(read).toMatchObject({ node: 'north', event: 'request-refused', level: 40 });
    expect(Date.parse(String(read['time']))).toBeGreaterThan(0);
    expect(String(read['time'])).toMatch(/Z$/);
  });
});
