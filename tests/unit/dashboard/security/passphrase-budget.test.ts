import { describe, expect, it, onTestFinished } from 'vitest';
import { HARDENINGS_PER_HOUR } from '#node/services';
import { KnownBrowsers } from '../../../../dashboard/security/known-browsers.ts';
import { PASSPHRASE_POOLS, PassphraseBudget } from '../../../../dashboard/security/passphrase-budget.ts';
import { hexOf, idOf, personOf } from '../fake-services.ts';
import { ManualClock, startTestDashboard } from '../harness.ts';

const HOSPITAL = '198.51.100.7';
const VISITOR = '203.0.113.9';
const hex = (n: number): string => (n % 0x1_00_00).toString(16);

/**
 * Makes three attempts a second for an hour, more than the other institutions would answer.
 * @returns the number of attempts that were admitted
 */
function flood(clock: ManualClock, attempt: (i: number) => boolean): number {
  let admitted = 0;
  for (let i = 0; i < 3 * 3600; i++) {
    if (i % 3 === 0) clock.advance(1000);
    if (attempt(i)) admitted += 1;
  }
  return admitted;
}

function open(trusted: string[] = []) {
  const clock = new ManualClock();
  const budget = new PassphraseBudget(trusted, clock);
  const admits = (ip: string, account?: string): boolean => budget.take({ ip, account }).admitted;
  return { clock, budget, admits };
}

describe('the passphrase sign-in budget', () => {
  it.each<[string, (i: number) => string, number]>([
    ['one address', () => '192.0.2.1', 180],
    ['an IPv4 /24', (i) => `::ffff:192.0.2.${i % 256}`, 420],
    ['an IPv6 /64', (i) => `2001:db8::${hex(i)}`, 180],
    ['an IPv6 /48', (i) => `2001:db8:0:${hex(i)}::1`, 420],
    ['an IPv6 /32', (i) => `2001:db8:${hex(i)}::1`, 800],
    ['forwarded values that are not addresses', (i) => `192.0.2.1:${i}`, 420],
  ])('a stranger with %s cannot exhaust the budget', (_, addressOf, most) => {
    const { clock, admits } = open();
    const admitted = flood(clock, (i) => admits(addressOf(i)));
    expect(admitted).toBeGreaterThan(most - 5);
    expect(admitted).toBeLessThanOrEqual(most);
    expect([admits(addressOf(1)), admits(VISITOR), admits('3fff::1')]).toEqual([false, true, true]);
  });

  it('stays available to known browsers and trusted networks during a distributed flood', () => {
    const { clock, admits } = open(['198.51.100.0/24', '3fff:1::/32']);
    flood(clock, (i) => admits(`2001:${hex(i)}::1`));
    expect(admits(VISITOR)).toBe(false);
    expect(admits(VISITOR, 'maria')).toBe(true);
    for (const ip of [HOSPITAL, `::ffff:${HOSPITAL}`, '3fff:1:2::3', '127.0.0.1'])
      expect(admits(ip)).toBe(true);
    clock.advance(2000);
    expect(admits(VISITOR)).toBe(true);
  });

  it('allows a whole shift to sign in from one address, if the address is trusted or the browsers are known', () => {
    const shift = (trusted: string[], isKnown: boolean): number => {
      const { admits } = open(trusted);
      const staff = Array.from({ length: 700 }, (_, i) => (isKnown ? `nurse ${i}` : undefined));
      return staff.filter((account) => admits(HOSPITAL, account)).length;
    };
    expect([shift([HOSPITAL], false), shift([], true), shift([], false)]).toEqual([700, 700, 60]);
  });

  it('one account cannot exhaust the budget for known browsers, even from a trusted network', () => {
    const { clock, admits } = open([HOSPITAL]);
    flood(clock, () => admits(HOSPITAL, 'mallory'));
    expect([admits(HOSPITAL, 'mallory'), admits(HOSPITAL, 'maria')]).toEqual([false, true]);
  });

  it("never exceeds another institution's hourly limit", () => {
    const most = Object.values(PASSPHRASE_POOLS).map(({ perSecond, burst }) => burst + perSecond * 3600);
    expect(Math.round(most.reduce((a, b) => a + b))).toBeLessThanOrEqual(HARDENINGS_PER_HOUR);
    const { clock, budget } = open();
    expect(flood(clock, () => budget.takeForUpgrade())).toBeLessThanOrEqual(most.at(-1)!);
  });
});

describe('the cookie of a known browser', () => {
  it('accepts the cookie only unmodified, at its own node and for 90 days, and keeps the account name out of it', () => {
    const clock = new ManualClock();
    const browsers = new KnownBrowsers(idOf('key'), clock);
    const [cookie = ''] = browsers.cookieFor(idOf('maria')).split(';');
    const tagIn = (header: string, at = browsers) => at.tagIn(header, { isPlain: false });
    expect(tagIn(cookie)).toBe(browsers.tagOf(idOf('maria')));
    expect(cookie).not.toContain(hexOf('maria').slice(0, 16));
    expect(tagIn(cookie.replace(/=\w+/, `=${browsers.tagOf(idOf('bob'))}`))).toBeUndefined();
    expect(tagIn(cookie.replace('.', '.9'))).toBeUndefined();
    expect(tagIn(cookie, new KnownBrowsers(idOf('another key'), clock))).toBeUndefined();
    clock.advance(90 * 86_400_000);
    expect(tagIn(cookie)).toBeUndefined();
  });

  it('is issued only to approved accounts, and exempts them from a limit that others at the same address have reached', async () => {
    const served = await startTestDashboard({ options: { behindProxy: true, trustedNetworks: [HOSPITAL] } });
    onTestFinished(() => served.dashboard.stop());
    const cookieOf = async (name: string, state: 'active' | 'pending'): Promise<string | undefined> => {
      served.services.addAccount(personOf(name), state);
      const token = await served.signIn(personOf(name));
      const { headers } = await served.ask({ path: '/api/v1/session/wrapping-key', token });
      return headers['set-cookie']?.[0]?.split(';')[0];
    };
    const evaluate = async (from: string, cookie = ''): Promise<number> => {
      const json = { blinded: hexOf('blinded'), isNew: false };
      const headers = { 'x-forwarded-for': from, cookie };
      return (await served.ask({ method: 'POST', path: '/api/v1/unlock/evaluations', json, headers })).status;
    };
    expect(await cookieOf('mallory', 'pending')).toBeUndefined();
    const cookie = await cookieOf('maria', 'active');
    for (let i = 0; i < 62; i++) await evaluate(VISITOR);
    expect(served.services.calls.filter(({ name }) => name === 'hardenings')).toHaveLength(60);
    expect([await evaluate(VISITOR), await evaluate(VISITOR, cookie)]).toEqual([429, 200]);
    for (let i = 0; i < 62; i++) expect(await evaluate(HOSPITAL)).toBe(200);
  });
});
