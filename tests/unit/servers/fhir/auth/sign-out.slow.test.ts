import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  CookieJar,
  locationOf,
  signInAtProvider,
  SILENT_EDITS,
  skipCredentials,
} from '../../../../support/openid.ts';
import { openWard, type Ward } from '../ward.ts';
import { staffUser, startSmartServer, submit } from './smart-fixture.ts';

let ward: Ward;
beforeAll(async () => void (ward = await openWard()));
afterEach(() => void vi.useRealTimers());
afterAll(() => ward.router.close());

const skipSeconds = (seconds: number) => vi.setSystemTime(Date.now() + seconds * 1000);

/**
 * Simulates a shared computer. The provider's cookies are kept in a separate jar, so a new `CookieJar` acts
 * as the same browser without the FHIR server's cookies.
 */
async function sharedComputer(prompt?: string) {
  const access = [{ group: 'ward', teams: 'all' }];
  const smart = await startSmartServer((await ward.start()).router, { access, prompt });
  onTestFinished(smart.stop);
  smart.provider.setUser(staffUser('nurse', 'ward'));
  const [browser, atProvider] = [new CookieJar(), new CookieJar()];
  const begin = async (jar = browser) => locationOf(await jar.fetch(smart.home));
  return {
    smart,
    browser,
    atProvider,
    begin,
    isSignedIn: async (jar = browser) => (await jar.fetch(smart.home)).status === 200,
    async signIn() {
      await browser.fetch(await signInAtProvider(await begin(), 'nurse', 'password', atProvider));
      skipSeconds(5);
    },
    async signOut() {
      const page = await submit(browser, smart.home, {}, `${smart.home}/sign-out`);
      skipSeconds(5);
      return await page.text();
    },
    /**
     * Opens the staff page and follows redirects without entering credentials. Returns the title of the last
     * page.
     */
    async visit(jar: CookieJar) {
      let response = await jar.fetch(smart.home);
      while (response.status === 303) {
        const url = locationOf(response);
        response = await (url.origin === smart.provider.issuer ? atProvider : jar).fetch(url);
      }
      return /<title>(.*)<\/title>/.exec(await response.text())?.[1];
    },
  };
}

describe.each(SILENT_EDITS)('a later user of the browser who replaces the login prompt with "%s"', (edit) => {
  it('refuses the user after a sign-out, while the password still works', async () => {
    const { smart, browser, atProvider, begin, signIn, signOut, isSignedIn } = await sharedComputer();
    await signIn();
    await signOut();
    await browser.fetch(await skipCredentials(atProvider, await begin(), edit));
    expect(await isSignedIn()).toBe(false);
    expect(smart.events.at(-1)).toEqual({
      event: 'sign-in-refused',
      reason: edit === '' ? 'no_auth_time' : 'old_auth_time',
    });
    await signIn();
    expect(await isSignedIn()).toBe(true);
  });

  it('refuses the user in a tab that was opened before the sign-out', async () => {
    const { browser, atProvider, begin, signIn, signOut, isSignedIn } = await sharedComputer();
    const earlier = await begin();
    await signIn();
    await signOut();
    const answer = await browser.fetch(await skipCredentials(atProvider, earlier, edit));
    expect(await isSignedIn()).toBe(false);
    await browser.fetch(await skipCredentials(atProvider, locationOf(answer), edit));
    expect(await isSignedIn()).toBe(false);
  });

  it('refuses the user even without a sign-out if the operator set prompt to login', async () => {
    const { atProvider, begin, signIn, isSignedIn } = await sharedComputer('login');
    await signIn();
    const next = new CookieJar();
    await next.fetch(await skipCredentials(atProvider, await begin(next), edit));
    expect([await isSignedIn(), await isSignedIn(next)]).toEqual([true, false]);
  });
});

it("disables single sign-on after a sign-out until a password is entered again, even without the server's cookies", async () => {
  const { signIn, signOut, visit } = await sharedComputer();
  await signIn();
  expect(await visit(new CookieJar())).toBe('Apps and tools');
  await signOut();
  expect(await visit(new CookieJar())).toBe('Hospital sign-in');
  await signIn();
  expect(await visit(new CookieJar())).toBe('Apps and tools');
});

it("links to the provider's sign-out, which ends the session there", async () => {
  const { atProvider, begin, signIn, signOut } = await sharedComputer();
  await signIn();
  const [, address] = /href="([^"]+)">Sign out of your hospital account/.exec(await signOut())!;
  const form = await (await atProvider.fetch(address)).text();
  const [, action, xsrf] = /action="([^"]+)".*name="xsrf" value="([^"]+)"/s.exec(form)!;
  await atProvider.fetch(action, { xsrf, logout: 'yes' });
  await expect(skipCredentials(atProvider, await begin(), '')).rejects.toThrow('did not reuse');
});
