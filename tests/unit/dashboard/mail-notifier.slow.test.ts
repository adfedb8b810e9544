import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import os, { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import { deriveNodeKeys, sha256, toBase64Url, toHex, utf8 } from '#crypto';
import { STAFF_REPORT_CONTEXT, staffReportSchema } from '#node/api';
import type { NotificationTarget } from '#node/services';
import { diagnoseMail, diagnoseUnmailed } from '../../../cli/commands/doctor/mail.ts';
import {
  AddressVerification,
  CODE_LIFETIME_MS,
  CODES_PER_HOUR,
} from '../../../dashboard/mail/address-verification.ts';
import { ALERT_MAIL_GAP_MS, ESCALATE_AFTER_MS } from '../../../dashboard/mail/alert-schedule.ts';
import { MAIL_DIGEST_DELAY_MS } from '../../../dashboard/mail/mail-notifier.ts';
import { SubscriberStore } from '../../../dashboard/mail/subscriber-store.ts';
import { createSelfSealer } from '../../../node/backup/self-sealed-box.ts';
import { backend, FakeServices, idOf, personOf, type Person } from './fake-services.ts';
import { eventually, setBack, startTestDashboard, type TestDashboard, type TestResponse } from './harness.ts';
import { SmtpServer } from './smtp-server.ts';

const maria = personOf('maria');
const alice = personOf('alice');
const office = personOf('office');
const ADDRESS = 'maria.keller@mail.example';

const smtp = new SmtpServer();
let folder: string;
const services = Object.assign(new FakeServices(), {
  selfSealer: createSelfSealer({ backend, keys: deriveNodeKeys(backend, sha256(utf8('node'))) }),
});
let smtpPort: number;
let served: TestDashboard;
const tokens = new Map<Person, string>();

/** Starts the node with the same disk and ledger as before. */
async function start(withMail = true): Promise<void> {
  const mail = {
    host: '127.0.0.1',
    port: smtpPort,
    security: 'none',
    user: 'phr',
    passwordFile: join(folder, 'password'),
    from: 'phr@north.example',
  } as const;
  const options = { accountsFile: join(folder, 'accounts.sqlite'), ...(withMail && { mail }) };
  served = await startTestDashboard({ services, options });
  for (const person of [maria, alice, office]) tokens.set(person, await served.signIn(person));
  served.clock.advance(0);
}

beforeAll(async () => {
  smtpPort = await smtp.start();
});
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'phr-mail-'));
  writeFileSync(join(folder, 'password'), 'a secret of the mail server\n');
  const home = services.nodeId;
  services.addAccount(maria, 'active', { home });
  services.addAccount(alice, 'active', { home, role: 'doctor' });
  services.addAccount(office, 'active', { home, role: 'administrator' });
  smtp.inbox.length = 0;
  services.news.clear();
  services.alerts.clear();
  services.mailReports.length = 0;
  smtp.mood = 'takes';
  smtp.refusals.clear();
  smtp.delays.clear();
  services.missingBlocks.clear();
  await start();
});
afterEach(async () => {
  await served.dashboard.stop();
  rmSync(folder, { recursive: true, force: true });
});
afterAll(async () => smtp.stop());

const ask = async (person: Person, method: string, path: string, json?: unknown): Promise<TestResponse> =>
  served.ask({
    method,
    path: `/api/v1${path}`,
    token: tokens.get(person),
    ...(json !== undefined && { json }),
  });
const choose = (person: Person, address: string, more: object = {}): Promise<TestResponse> =>
  ask(person, 'POST', '/mail', {
    address,
    topics: ['emergency', 'request', 'news'],
    language: 'en',
    ...more,
  });
const codeIn = (text = smtp.inbox.at(-1)?.text): string => /\b\d{6}\b/.exec(text ?? '')?.[0] ?? '';

async function subscribe(person: Person, address: string, more: object = {}): Promise<void> {
  expect((await choose(person, address, more)).json()).toEqual({ isConfirmed: false });
  const confirmed = await ask(person, 'POST', '/mail/confirmation', { code: codeIn() });
  expect(confirmed.json()).toEqual({ isConfirmed: true });
  smtp.inbox.length = 0;
  smtp.attempts.length = 0;
}

let height = 128;
function commit(...concerns: NotificationTarget[]): void {
  height += 1;
  services.news.set(height, concerns);
  services.emit({ kind: 'block', block: services.blockEvent(height) });
  served.clock.advance(0);
}
/** Advances the clock until the assertion holds. */
const after = <T>(ms: number, read: () => T) =>
  eventually(() => {
    served.clock.advance(ms);
    return read();
  });
const soon = <T>(read: () => T) => after(0, read);
const later = <T>(read: () => T) => after(60_000, read);
const urgentMail = () => served.dashboard.status().urgentMail;
const recipients = (): string[] => smtp.inbox.map(({ to }) => to);
const news = { kind: 'news', people: [maria.id] } as const;
const emergency = { kind: 'emergency', people: [maria.id], isForOffice: true } as const;
const stored = (): string =>
  readdirSync(folder)
    .filter((name) => name.startsWith('accounts'))
    .map((name) => readFileSync(join(folder, name), 'latin1'))
    .join('');

describe('an email address', () => {
  it('activates an address once its code is confirmed, stores it encrypted, and deletes it on request', async () => {
    expect((await choose(maria, ADDRESS)).json()).toEqual({ isConfirmed: false });
    expect(smtp.inbox[0]).toMatchObject({ from: '<phr@north.example>', to: `<${ADDRESS}>` });
    expect(smtp.logins).toEqual(['phr a secret of the mail server']);
    const code = codeIn();
    const wrong = String((Number(code) + 1) % 1_000_000).padStart(6, '0');
    expect((await ask(maria, 'POST', '/mail/confirmation', { code: wrong })).json()).toEqual({
      isConfirmed: false,
    });
    // A code works only for the person who requested it.
    expect((await ask(alice, 'POST', '/mail/confirmation', { code })).json()).toEqual({ isConfirmed: false });
    expect((await ask(maria, 'GET', '/mail')).json()).toEqual({ isOffered: true, topics: [] });
    expect((await ask(maria, 'POST', '/mail/confirmation', { code })).json()).toEqual({ isConfirmed: true });
    const topics = ['emergency', 'request', 'news'];
    expect((await ask(maria, 'GET', '/mail')).json()).toEqual({ isOffered: true, address: ADDRESS, topics });
    // Changing the topics for the same address needs no new code.
    expect((await choose(maria, ADDRESS, { topics: ['news'] })).json()).toEqual({ isConfirmed: true });
    const row = Buffer.from(maria.id).toString('latin1');
    expect(stored()).toContain(row);
    expect(stored()).not.toMatch(/keller|mail\.example/);
    await ask(maria, 'DELETE', '/mail');
    expect((await ask(maria, 'GET', '/mail')).json()).toEqual({ isOffered: true, topics: [] });
    expect(stored()).not.toContain(row);
  });

  it('is missed by "phr doctor" until each doctor gets urgent values there', async () => {
    const diagnose = async () => {
      const time = utf8(String(served.clock.now()));
      const request = toBase64Url(services.selfSealer.seal(utf8(STAFF_REPORT_CONTEXT), time));
      const report = await served.ask({ method: 'POST', path: '/api/v1/staff/report', json: { request } });
      return diagnoseUnmailed(staffReportSchema.parse(report.json()));
    };
    const text = `these doctors have no address for urgent values: ${toHex(alice.id).slice(0, 8)}`;
    expect(await diagnose()).toMatchObject([{ state: 'warning', text }]);
    await subscribe(alice, ADDRESS, { topics: ['news'] });
    expect(await diagnose()).toMatchObject([{ state: 'warning', text }]);
    await choose(alice, ADDRESS);
    expect(await diagnose()).toMatchObject([{ state: 'ok' }]);
  });

  it('is refused by a node that sends no mail', async () => {
    await served.dashboard.stop();
    await start(false);
    expect((await choose(maria, ADDRESS)).json()).toMatchObject({ error: { code: 'not-found' } });
  });

  it.each([
    [4, ADDRESS],
    [5, undefined],
  ])('after %i wrong codes, the right one confirms %s', (count, address) => {
    const verification = new AddressVerification(served.clock);
    const code = verification.begin(maria.id, { address: ADDRESS });
    for (let i = 0; i < count; i += 1) verification.finish(maria.id, 'wrong');
    expect(verification.finish(maria.id, code)?.address).toBe(address);
  });

  it('waits for its code among at most 10,000', () => {
    const verification = new AddressVerification(served.clock);
    const begin = (at: number) => verification.begin(utf8(String(at)), { address: `${at}@mail.example` });
    for (let at = 0; at < 10_000; at += 1) begin(at);
    expect(() => begin(10_000)).toThrow(expect.objectContaining({ code: 'unavailable' }));
    served.clock.advance(CODE_LIFETIME_MS);
    expect(begin(10_000)).toMatch(/^\d{6}$/);
  });

  it('rejects input that is not exactly one address', async () => {
    for (const address of [
      'maria@mail.example\r\nBcc: all@mail.example',
      'maria@mail.example, all@mail.example',
      'Maria <maria@mail.example>',
      '"a b"@mail.example',
      'maria@[127.0.0.1]',
      'maria',
      `${'m'.repeat(65)}@mail.example`,
    ])
      expect((await choose(maria, address)).status, address).toBe(400);
    expect(smtp.inbox).toEqual([]);
  });

  it('receives only a few confirmation codes per hour, whoever requests them, and each code expires soon', async () => {
    for (let n = 0; n < CODES_PER_HOUR; n++) expect((await choose(maria, ADDRESS)).status).toBe(200);
    expect((await choose(maria, 'other@mail.example')).status).toBe(429);
    expect((await choose(alice, ADDRESS.toUpperCase())).status).toBe(429);
    expect(smtp.inbox).toHaveLength(CODES_PER_HOUR);
    served.clock.advance(CODE_LIFETIME_MS);
    tokens.set(maria, await served.signIn(maria));
    const late = await ask(maria, 'POST', '/mail/confirmation', { code: codeIn() });
    expect(late.json()).toEqual({ isConfirmed: false });
  });
});

describe('email notifications', () => {
  it('sends an emergency notice immediately, and batches other updates into one anonymous email every few hours', async () => {
    await subscribe(maria, ADDRESS);
    await subscribe(alice, 'alice@mail.example', { topics: ['emergency'] });
    await subscribe(office, 'office@mail.example', { language: 'ar' });
    commit(news);
    await soon(() => smtp.inbox.map(({ text }) => text.split('\n')[0])).toEqual([
      'Something new is waiting for you at North Hospital.',
    ]);
    commit(news, news, { kind: 'request', people: [maria.id, alice.id] });
    commit(emergency);
    await soon(() => smtp.inbox.map(({ to }) => to).toSorted()).toEqual([
      `<${ADDRESS}>`,
      `<${ADDRESS}>`,
      '<office@mail.example>',
    ]);
    expect(smtp.inbox.map(({ text }) => text).join()).toContain('Something urgent is waiting for you');
    expect(smtp.inbox.map(({ text }) => text).join()).toContain('أمر عاجل ينتظرك');
    served.clock.advance(MAIL_DIGEST_DELAY_MS / 2);
    expect(smtp.inbox).toHaveLength(3);
    await later(() => smtp.inbox.at(-1)?.text.split('\n')[0]).toBe(
      '3 new things are waiting for you at North Hospital.',
    );
    const all = smtp.inbox.map(({ headers, text }) => headers + text).join('\n');
    expect(all).toContain(`http://north.localhost:${served.port}`);
    expect(all).not.toMatch(/emergency|record|patient|doctor|result|message for|[0-9a-f]{64}/i);
  });

  it('notifies a person of a reply under a share, although the reply is not in any block', async () => {
    await subscribe(alice, 'alice@mail.example');
    await subscribe(maria, ADDRESS, { topics: ['emergency'] });
    for (const { id } of [maria, office, alice]) services.emit({ kind: 'advice', reader: id });
    await soon(() => smtp.inbox.map(({ to }) => to)).toEqual(['<alice@mail.example>']);
    expect(smtp.inbox[0]?.text).toContain('Something new is waiting for you');
  });

  it('sends exactly one notification for events that happened while the node was down', async () => {
    await subscribe(maria, ADDRESS);
    await served.dashboard.stop();
    height += 1;
    services.news.set(height, [emergency]);
    services.current = services.statusWith(4, { height });
    await start();
    served.clock.advance(0);
    await soon(() => smtp.inbox.length).toBe(1);
    await served.dashboard.stop();
    await start();
    commit();
    expect(smtp.inbox).toHaveLength(1);
  });

  it.each(['is-busy', 'hangs-up'] as const)(
    'retries later if the mail server %s, and logs only the error code',
    async (mood) => {
      await subscribe(maria, ADDRESS);
      smtp.mood = mood;
      const failed = () => served.logger.lines.filter(({ event }) => event === 'mail-not-sent');
      commit(emergency);
      await soon(() => failed().length).toBe(1);
      await soon(urgentMail).toEqual({ undelivered: 1, bounced: 0 });
      expect((await choose(maria, 'new@mail.example')).status).toBe(503);
      smtp.mood = 'takes';
      await later(() => smtp.inbox.length).toBe(1);
      await soon(urgentMail).toEqual({ undelivered: 0, bounced: 0 });
      expect(failed()[0]?.facts['code']).toMatch(/^E[A-Z]+$/);
      expect(JSON.stringify(served.logger.lines)).not.toMatch(/keller|mail\.example/);
    },
  );

  it('reads a block again if its notifications could not be saved', async () => {
    await subscribe(maria, ADDRESS);
    const count = vi.spyOn(SubscriberStore.prototype, 'count').mockImplementationOnce(() => {
      throw new Error('disk full');
    });
    onTestFinished(() => count.mockRestore());
    commit(emergency);
    await later(recipients).toEqual([`<${ADDRESS}>`]);
  });

  it('sends an alert immediately, whatever topics the person chose', async () => {
    await subscribe(maria, ADDRESS, { topics: [] });
    commit({ kind: 'alert', people: [maria.id] });
    await soon(recipients).toEqual([`<${ADDRESS}>`]);
    expect(smtp.inbox[0]?.text).toContain('Something urgent is waiting for you');
  });

  it('sends a suspended person only urgent notifications', async () => {
    await subscribe(maria, ADDRESS);
    await subscribe(alice, 'alice@mail.example');
    services.addAccount(maria, 'suspended', { home: services.nodeId });
    commit({ kind: 'news', people: [maria.id, alice.id] });
    await soon(recipients).toEqual(['<alice@mail.example>']);
    commit(emergency);
    await soon(recipients).toEqual(['<alice@mail.example>', `<${ADDRESS}>`]);
    expect(smtp.inbox[1]?.text).toContain('Something urgent is waiting for you');
  });
});

describe('a refused mail', () => {
  const failures = () => served.logger.lines.filter(({ event }) => event === 'mail-not-sent').length;

  it.each([
    ['is deferred', '450 4.1.2 Recipient address rejected: Domain not found', soon],
    ['makes the server hang up', '', later],
  ])("does not delay other people's mail when one address %s", async (_, reply, wait) => {
    // The queue is ordered by id, so the refused address comes first.
    const [first, second] = [maria, alice].toSorted((a, b) => Buffer.compare(a.id, b.id)) as [Person, Person];
    await subscribe(first, 'first@mail.example');
    await subscribe(second, 'second@mail.example');
    smtp.refusals.set('first@mail.example', reply);
    commit({ kind: 'emergency', people: [first.id, second.id] });
    await wait(recipients).toEqual(['<second@mail.example>']);
    expect(smtp.attempts[0]).toBe('<first@mail.example>');
    commit({ kind: 'emergency', people: [second.id] });
    await wait(() => smtp.inbox.length).toBe(2);
    smtp.refusals.clear();
    await later(() => recipients().at(-1)).toBe('<first@mail.example>');
  });

  it.each([
    '530 5.7.0 Authentication required',
    '554 5.7.1 Relay access denied',
    '553 5.1.8 Sender address rejected: Domain not found',
    '550 5.1.0 Sender address rejected: User unknown',
    '550 relay not permitted',
  ])('retries a mail after "%s"', async (reply) => {
    await subscribe(maria, ADDRESS);
    smtp.refusals.set(ADDRESS, reply);
    commit(emergency);
    await soon(failures).toBe(1);
    smtp.refusals.clear();
    await later(recipients).toEqual([`<${ADDRESS}>`]);
  });

  it('drops a mail when the server says that the address does not exist', async () => {
    await subscribe(alice, 'alice@mail.example');
    await subscribe(maria, ADDRESS);
    smtp.refusals.set('alice@mail.example', '550 5.1.1 User unknown');
    commit({ kind: 'emergency', people: [alice.id] });
    await soon(failures).toBe(1);
    await soon(urgentMail).toEqual({ undelivered: 0, bounced: 1 });
    smtp.refusals.clear();
    served.clock.advance(MAIL_DIGEST_DELAY_MS);
    // An urgent email that was still queued would be sent before this one.
    commit(news);
    await soon(recipients).toEqual([`<${ADDRESS}>`]);
  });
});

describe('the mail server', () => {
  const fault = () => served.dashboard.status().mailServer?.fault;
  const failures = () => served.dashboard.mailFigures()?.failed;

  it.each([
    ['phr1', 'north.example'],
    ['localhost.localdomain', 'north.example'],
    ['phr1.north.example', 'phr1.north.example'],
  ])('is greeted by the host %s as %s', async (host, name) => {
    const spy = vi.spyOn(os, 'hostname').mockReturnValue(host);
    onTestFinished(() => spy.mockRestore());
    await subscribe(maria, ADDRESS);
    expect(smtp.greeting).toBe(name);
  });

  it('is reported when it refuses the password, which is then tried seldom until it changes', async () => {
    await subscribe(maria, ADDRESS);
    smtp.mood = 'refuses-password';
    served.clock.advance(HOUR_MS);
    await soon(fault).toBe('EAUTH 535');
    smtp.logins.length = 0;
    commit(news);
    await soon(failures).toBe(1);
    expect(smtp.logins).toHaveLength(0);
    commit(emergency);
    await soon(urgentMail).toEqual({ undelivered: 1, bounced: 0 });
    served.clock.advance(MINUTE_MS);
    await soon(failures).toBe(3);
    expect(smtp.logins).toHaveLength(1);
    smtp.mood = 'takes';
    writeFileSync(join(folder, 'password'), 'a new secret');
    await after(5_000, recipients).toEqual([`<${ADDRESS}>`]);
    expect(fault()).toBeUndefined();
  });

  it.each([
    ['554 5.7.1 Relay access denied', 'EENVELOPE 554'],
    ['454 4.7.1 Relay access denied', 'EENVELOPE 454'],
    ['550 5.4.1 Recipient address rejected: Access denied', undefined],
  ])('that answers a digest with "%s" has the fault %s', async (reply, expected) => {
    await subscribe(maria, ADDRESS);
    smtp.refusals.set(ADDRESS, reply);
    commit(news);
    await soon(failures).toBe(1);
    expect(fault()).toBe(expected);
  });

  it.each(['is-busy', 'hangs-up'] as const)(
    'gets urgent mail at once after a digest failed: %s',
    async (mood) => {
      await subscribe(maria, ADDRESS);
      smtp.mood = mood;
      commit(news);
      await soon(fault).toBeDefined();
      smtp.mood = 'takes';
      commit(emergency);
      await soon(recipients).toEqual([`<${ADDRESS}>`]);
      await soon(fault).toBeUndefined();
    },
  );

  it("gets urgent mail ahead of waiting digests, and while the same person's digest is under way", async () => {
    const [people, confirmation] = [[maria, alice, office], Promise.withResolvers<void>()];
    for (const [i, person] of people.entries()) await subscribe(person, `${i}@mail.example`);
    for (const i of people.keys()) smtp.delays.set(`<${i}@mail.example>`, confirmation.promise);
    commit({ kind: 'news', people: people.map(({ id }) => id) });
    await soon(() => smtp.inbox.length).toBe(1);
    commit({ kind: 'emergency', people: [people[Number(recipients()[0]![1])]!.id] });
    await soon(() => smtp.inbox[1]?.text).toContain('Something urgent');
    confirmation.resolve();
  });

  it('causes only a warning once it has refused a notice for a day, and is still asked', async () => {
    await subscribe(maria, ADDRESS);
    smtp.refusals.set(ADDRESS, '550 5.4.1 Recipient address rejected: Access denied');
    commit(emergency);
    await soon(urgentMail).toEqual({ undelivered: 1, bounced: 0 });
    served.clock.advance(24 * HOUR_MS);
    await soon(urgentMail).toEqual({ undelivered: 0, bounced: 1 });
    smtp.refusals.clear();
    await later(urgentMail).toEqual({ undelivered: 0, bounced: 0 });
    expect(recipients()).toEqual([`<${ADDRESS}>`]);
  });
});

describe('deleting email addresses', () => {
  const isKept = (): boolean => stored().includes(Buffer.from(maria.id).toString('latin1'));

  it('deletes an address as soon as its account is closed', async () => {
    await subscribe(maria, ADDRESS);
    // The block in which she moved here may be read late.
    commit({ kind: 'gone', people: [maria.id] });
    expect(isKept()).toBe(true);
    services.addAccount(maria, 'revoked', { home: services.nodeId });
    commit({ kind: 'gone', people: [maria.id] });
    expect(isKept()).toBe(false);
  });

  it('deletes an address restored from an old disk if its owner has moved to another institution', async () => {
    await subscribe(maria, ADDRESS);
    await served.dashboard.stop();
    services.addAccount(maria, 'active', { home: idOf('East Clinic') });
    await start();
    expect(isKept()).toBe(false);
  });

  it.each([true, false])('judges a move only after catching up (moved here: %s)', async (isHere) => {
    await subscribe(maria, ADDRESS);
    await served.dashboard.stop();
    services.addAccount(maria, 'active', { home: idOf('East Clinic') });
    services.current = { ...services.current, condition: 'syncing' };
    await start();
    if (isHere) services.addAccount(maria, 'active', { home: services.nodeId });
    services.current = { ...services.current, condition: 'working' };
    commit();
    expect(isKept()).toBe(isHere);
  });

  it("deletes the addresses when the node's key changes", async () => {
    await subscribe(maria, ADDRESS);
    await served.dashboard.stop();
    const other = createSelfSealer({ backend, keys: deriveNodeKeys(backend, sha256(utf8('new node'))) });
    Object.assign(services, { selfSealer: other });
    await start();
    expect((await ask(maria, 'GET', '/mail')).json()).toEqual({ isOffered: true, topics: [] });
    expect(isKept()).toBe(false);
  });

  it('keeps the addresses through a start without a mail server', async () => {
    await subscribe(maria, ADDRESS);
    await served.dashboard.stop();
    await start(false);
    expect((await ask(maria, 'GET', '/mail')).json()).toMatchObject({ isOffered: false, address: ADDRESS });
    expect((await choose(maria, ADDRESS)).status).toBe(404);
    await served.dashboard.stop();
    await start();
    expect((await ask(maria, 'GET', '/mail')).json()).toMatchObject({ address: ADDRESS });
  });

  it.each(['asks', 'leaves', 'has left'])(
    'deletes an address without a mail server if its owner %s',
    async (event) => {
      await subscribe(maria, ADDRESS);
      await served.dashboard.stop();
      const leave = () => services.addAccount(maria, 'revoked', { home: services.nodeId });
      if (event === 'has left') services.addAccount(maria, 'active', { home: idOf('East Clinic') });
      await start(false);
      if (event === 'asks') await ask(maria, 'DELETE', '/mail');
      if (event === 'leaves') leave();
      if (event === 'leaves') commit({ kind: 'gone', people: [maria.id] });
      expect(isKept()).toBe(false);
    },
  );
});

describe('an urgent value', () => {
  const [DOCTOR, OFFICE] = ['<alice@north.example>', '<office@north.example>'];
  const subjects = (): string[] =>
    smtp.inbox.map(({ headers }) => /^Subject: .*?: (.*)$/m.exec(headers)?.[1]?.trim() ?? '');

  /** Commits a block with an urgent record written by Maria's watch. */
  function raise(nurses: Uint8Array[] = []): void {
    const first = { firstHeight: height + 1, sinceMs: served.clock.now(), ...services.openAlert(maria.id) };
    const people = { doctors: [alice.id], nurses, family: [maria.id], writer: idOf('watch') };
    services.alerts.set(toHex(maria.id), { ...first, ...people, lastHeight: height + 1 });
    commit({ kind: 'urgent-value', people: [maria.id] });
  }

  /** Waits for one complete round of sending. */
  async function settle(): Promise<void> {
    const before = recipients().length;
    commit({ kind: 'emergency', people: [maria.id] });
    await soon(() => recipients().slice(before).includes(`<${ADDRESS}>`)).toBe(true);
  }

  beforeEach(async () => {
    await subscribe(alice, DOCTOR.slice(1, -1), { topics: [] });
    await subscribe(office, OFFICE.slice(1, -1), { topics: [] });
  });

  it('emails the doctor immediately, and escalates to her administrators if nobody acknowledges, even after a restart', async () => {
    raise();
    await soon(() => services.mailReports.length === 1).toBe(true);
    expect(services.mailReports).toEqual([{ patient: maria.id, doctors: [alice.id] }]);
    expect(recipients()).toEqual([DOCTOR]);
    expect(smtp.inbox[0]?.text).toContain('urgent alert for a patient');
    await served.dashboard.stop();
    await start();
    served.clock.advance(ESCALATE_AFTER_MS);
    await later(() => smtp.inbox.length === 3).toBe(true);
    expect(recipients()).toEqual([DOCTOR, DOCTOR, OFFICE]);
    expect(subjects()[1]).toContain('still not acknowledged');
    expect(smtp.inbox[2]?.text).toContain(toHex(alice.id).slice(0, 8));
    for (const { text } of smtp.inbox) expect(text).not.toContain(toHex(maria.id).slice(0, 8));
  });

  it('is emailed to nurses who opted in, but only emails to doctors are recorded on the ledger', async () => {
    const nurses = [personOf('nina'), personOf('noor')];
    for (const [i, nurse] of nurses.entries()) {
      services.addAccount(nurse, 'active', { home: services.nodeId, role: 'staff' });
      tokens.set(nurse, await served.signIn(nurse));
      await subscribe(nurse, `nurse${i}@north.example`, { topics: i === 0 ? ['emergency'] : ['news'] });
    }
    raise(nurses.map(({ id }) => id));
    await soon(() => services.mailReports.length === 1).toBe(true);
    expect(recipients()).toEqual([DOCTOR, '<nurse0@north.example>']);
    expect(smtp.inbox[1]?.text).toContain('urgent alert for a patient');
    expect(services.mailReports).toEqual([{ patient: maria.id, doctors: [alice.id] }]);
  });

  it('sends the email once despite a slow mail server, reports it as pending meanwhile, and delays no other mail', async () => {
    await subscribe(maria, ADDRESS);
    const confirmation = Promise.withResolvers<void>();
    smtp.delays.set(DOCTOR, confirmation.promise);
    raise();
    await soon(() => recipients().includes(`<${ADDRESS}>`)).toBe(true);
    served.clock.advance(2 * 60_000);
    await settle();
    expect([served.dashboard.status().urgentMail?.undelivered, services.mailReports]).toEqual([1, []]);
    confirmation.resolve();
    await soon(() => services.mailReports.length === 1).toBe(true);
    await settle();
    expect(recipients().filter((to) => to === DOCTOR)).toHaveLength(1);
    expect(served.dashboard.status().urgentMail?.undelivered).toBe(0);
  });

  it('emails once per series, does not escalate after an acknowledgement, and emails immediately when the value recurs', async () => {
    await subscribe(maria, ADDRESS);
    const toDoctor = (): number => recipients().filter((to) => to === DOCTOR).length;
    for (let i = 0; i < 20; i += 1) raise();
    await soon(() => recipients().includes(`<${ADDRESS}>`)).toBe(true);
    raise();
    await settle();
    expect(toDoctor()).toBe(1);
    served.clock.advance(ALERT_MAIL_GAP_MS);
    raise();
    await soon(() => recipients().filter((to) => to === `<${ADDRESS}>`).length === 3).toBe(true);
    expect(toDoctor()).toBe(2);
    services.alerts.clear();
    served.clock.advance(ESCALATE_AFTER_MS);
    await settle();
    expect(recipients()).not.toContain(OFFICE);
    raise();
    await soon(() => toDoctor() === 3).toBe(true);
  });

  async function restartAt(restored: number): Promise<void> {
    await served.dashboard.stop();
    height = restored;
    services.current = services.statusWith(4, { height });
    await start();
  }

  it('is emailed after the network has gone back to an earlier block', async () => {
    raise();
    const restored = height;
    await soon(() => services.mailReports.length).toBe(1);
    height += 50;
    served.clock.advance(ALERT_MAIL_GAP_MS);
    raise();
    commit(news);
    await soon(() => services.mailReports.length).toBe(2);
    await restartAt(restored);
    raise();
    await soon(() => services.mailReports.length).toBe(3);
  });

  it('is found in a block that the node receives again, whose notices are not repeated', async () => {
    await subscribe(maria, ADDRESS);
    await settle();
    await soon(() => served.dashboard.mailFigures()?.waiting).toBe(0);
    await restartAt(height - 1);
    const old = services.blockEvent(height + 1, { timeMs: 0 });
    vi.spyOn(services, 'blockEvent').mockReturnValueOnce(old);
    raise();
    services.news.get(height)!.push(emergency);
    commit();
    expect(served.dashboard.mailFigures()?.waiting).toBe(0);
    await soon(recipients).toContain(DOCTOR);
  });

  it.each([false, true])('is emailed once its block is backfilled (restart: %s)', async (restarts) => {
    await subscribe(maria, ADDRESS);
    services.missingBlocks.add(height + 1);
    raise();
    await settle();
    if (restarts) await restartAt(height);
    services.missingBlocks.clear();
    await later(recipients).toContain(DOCTOR);
  });

  it('is escalated in its own time when only an older value has been acknowledged', async () => {
    raise();
    raise();
    await later(recipients).toContain(OFFICE);
    await soon(() => served.dashboard.mailFigures()?.sent).toBe(smtp.inbox.length + 2);
    smtp.inbox.length = 0;
    const newer = { firstHeight: height, sinceMs: served.clock.now() - MINUTE_MS };
    services.alerts.set(toHex(maria.id), { ...services.openAlert(maria.id)!, ...newer });
    await later(recipients).toEqual([DOCTOR, OFFICE]);
  });

  it('is retried after the clock is set back', async () => {
    smtp.refusals.set(DOCTOR.slice(1, -1), '450 4.2.0 try later');
    raise();
    await soon(urgentMail).toEqual({ undelivered: 1, bounced: 0 });
    setBack(served.clock, 10_000 * HOUR_MS);
    smtp.refusals.clear();
    await later(recipients).toContain(DOCTOR);
  });

  it.each([
    ['further value', () => raise()],
    ['digest', () => commit({ kind: 'news', people: [alice.id] })],
  ])('is followed by a %s after the clock is set back', async (_, happen) => {
    await choose(alice, DOCTOR.slice(1, -1));
    happen();
    await soon(() => served.dashboard.mailFigures()?.sent).toBe(3);
    setBack(served.clock, 10_000 * HOUR_MS);
    happen();
    await soon(recipients).toEqual([DOCTOR, DOCTOR]);
  });

  /** Restarts as after a disk loss, once the other members have returned the addresses. */
  async function loseDisk(): Promise<void> {
    await subscribe(maria, ADDRESS);
    const saved = vi.spyOn(SubscriberStore.prototype, 'height', 'get').mockReturnValue(undefined);
    await restartAt(0).finally(() => saved.mockRestore());
  }

  it('is not mailed from the past that an empty disk replays', async () => {
    await loseDisk();
    const read = vi.spyOn(services, 'notificationTargets');
    onTestFinished(() => read.mockRestore());
    const old = services.blockEvent(1, { timeMs: 0 });
    vi.spyOn(services, 'blockEvent').mockReturnValueOnce(old);
    raise();
    services.alerts.clear();
    await settle();
    expect(recipients()).toEqual([`<${ADDRESS}>`]);
    expect(read).toHaveBeenCalledWith(1, services.blockEvent(2).timeMs - 7 * DAY_MS);
  });

  it.each([false, true])('is backfilled with notices on an empty disk (restart: %s)', async (restarts) => {
    await loseDisk();
    services.missingBlocks.add(1);
    const old = services.blockEvent(1, { timeMs: 0 });
    vi.spyOn(services, 'blockEvent').mockReturnValueOnce(old);
    raise();
    services.news.get(1)!.push({ kind: 'alert', people: [office.id] });
    await settle();
    if (restarts) await restartAt(height);
    services.missingBlocks.clear();
    commit();
    await soon(recipients).toEqual(expect.arrayContaining([DOCTOR, OFFICE]));
  });

  it('delays no mail while the ledger does not take its report', async () => {
    await subscribe(maria, ADDRESS);
    const block = Promise.withResolvers<void>();
    const report = vi.spyOn(services, 'reportAlertMail').mockReturnValue(block.promise);
    onTestFinished(() => report.mockRestore());
    raise();
    await soon(() => report.mock.calls.length).toBe(1);
    await settle();
    block.resolve();
  });

  it('reports a value as emailed only once the mail server has accepted the message', async () => {
    smtp.mood = 'hangs-up';
    raise();
    await soon(() => served.logger.lines.some(({ event }) => event === 'mail-not-sent')).toBe(true);
    expect(services.mailReports).toEqual([]);
    await soon(urgentMail).toEqual({ undelivered: 1, bounced: 0 });
    smtp.mood = 'takes';
    await later(() => services.mailReports.length === 1).toBe(true);
    expect(recipients()).toEqual([DOCTOR]);
  });
});

it('phr doctor signs in to the mail server, sends a test message on request, and reports a refusal', async () => {
  const mail = { host: '127.0.0.1', port: smtpPort, security: 'none', from: 'phr@north.example' };
  const diagnose = async (to?: string, more = {}): Promise<string> => {
    const [{ state, text, mend = '' }] = await diagnoseMail({ mail: { ...mail, ...more } }, to);
    return `${state}: ${text} ${mend}`;
  };
  expect([await diagnose(), recipients()]).toEqual([expect.stringMatching(/^ok: .*--mail-to/), []]);
  expect([await diagnose(ADDRESS), recipients()]).toEqual([expect.stringMatching(/^ok/), [`<${ADDRESS}>`]]);
  smtp.refusals.set(ADDRESS, '550 5.7.1 relaying denied');
  expect(await diagnose(ADDRESS)).toMatch(/^failed: .*550.*relays/);
  expect(await diagnose('.maria@mail.example')).toMatch(/^failed: the address in --mail-to/);
  expect(await diagnose(undefined, { user: 'phr', passwordFile: join(folder, 'absent') })).toMatch(
    /^failed: .*passwordFile/,
  );
  smtp.mood = 'hangs-up';
  expect(await diagnose()).toMatch(/^failed: .*mail.host/);
});
