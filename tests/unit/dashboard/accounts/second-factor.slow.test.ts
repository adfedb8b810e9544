/** Who gets an account's root: each kind of account and credential, by each route, under each setting, and in each outage. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { DAY_MS } from '#base';
import { deriveNodeKeys, recoveryCodeOf, sha256, toHex, utf8, wrapRoot, type Backend } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { PERSON_ROLES } from '#consensus/ledger';
import * as currentSdk from '#client/sdk';
import { WRAP_KINDS, type OpenIdStatus } from '#node/api';
import { parseConfig } from '#node/config';
import { diagnoseSecondFactor } from '../../../../cli/commands/doctor/second-factor.ts';
import { openPersonClient } from '../../../../cli/connect.ts';
import { Options } from '../../../../cli/options.ts';
import { ProviderHealth } from '../../../../dashboard/openid/provider-health.ts';
import { ANSWER_REUSE_MS } from '../../../../dashboard/openid/shared-check.ts';
import { LINES_PER_MINUTE_MAX } from '../../../../dashboard/security/security-log.ts';
import { createSelfSealer } from '../../../../node/backup/self-sealed-box.ts';
import { createNodeKeyFile } from '../../../../node/node-key.ts';
import { LocalOpenIdProvider } from '../../../../scripts/devnet/openid-provider.ts';
import { signInAtProvider } from '../../../support/openid.ts';
import { LAST_RELEASE, releasedSdk } from '../../../support/released-programs.ts';
import { diagonal } from '../../../tier.ts';
import { StandInMembers } from '../../node/network/stand-in-members.ts';
import { FakeNetwork, fakeNodeRoot } from '../../sdk/support/fake-network.ts';
import { fetchUrl } from '../../sdk/support/fake-responses.ts';
import { backend as plainBackend } from '../fake-services.ts';
import { HardeningServices } from '../hardening-services.ts';
import { startTestDashboard, transactionOf, trySignIn, type TestDashboard } from '../harness.ts';

const OPENS = 'opens';
const REFUSED = 'second-factor-required';
const PASSPHRASE = 'seven storks over the mill';

const ACCOUNTS = {
  patient: { role: 'patient' },
  doctor: { role: 'doctor', login: null },
  server: { role: 'staff', login: null },
  researcher: { role: 'researcher', login: null },
  auditor: { role: 'auditor', login: null },
  administrator: { role: 'administrator' },
  applicant: { role: 'doctor', login: null, state: 'pending' },
  suspended: { role: 'doctor', login: null, state: 'suspended' },
  linked: { role: 'doctor', login: 'her own' },
} as const;
type Name = keyof typeof ACCOUNTS;
const NAMES = Object.keys(ACCOUNTS) as Name[];

/** What each credential does for staff while a second factor is required. It opens every account otherwise. */
const CREDENTIALS = {
  passphrase: REFUSED,
  passkey: OPENS,
  'recovery-code': OPENS,
  keystore: OPENS,
} as const;
type Credential = keyof typeof CREDENTIALS;

/** `here` is the setting of the node that is asked. `home` is the policy of the account's institution, if that is another. */
const SETTINGS = {
  off: { isRequired: false },
  announced: { here: 'announce', isRequired: false },
  on: { here: true, isRequired: true },
  'off, at another member': { home: false, isRequired: false },
  'on at home only, at another member': { home: true, isRequired: true },
  'on at another member only': { here: true, home: false, isRequired: true },
} as const;
interface Setting {
  here?: boolean | 'announce';
  home?: boolean;
  logSignIns?: boolean;
  /** Both lists of the institution's own addresses. */
  networks?: string[] | undefined;
}

const network = new FakeNetwork(plainBackend);
const services = new HardeningServices(network);
const otherMember = network.nodes[1]!.id;
const folder = mkdtempSync(join(tmpdir(), 'phr-second-factor-'));
const send = globalThis.fetch;
const CLIENT = { clientId: 'pages', clientSecret: 'test secret' };
const UNLIMITED = { perSecond: 1e6, burst: 1e6 };
let provider: LocalOpenIdProvider;
let node: TestDashboard;
let isProviderDown = false;
let linkedLogin: string | null = null;

/** Stretches each passphrase only once. */
const stretched = new Map<string, Uint8Array>();
const remembering = (backend: Backend): Backend => ({
  ...backend,
  argon2id: async (password, salt, parameters) => {
    const key = `${toHex(password)} ${toHex(salt)}`;
    if (!stretched.has(key)) stretched.set(key, await backend.argon2id!(password, salt, parameters));
    return Uint8Array.from(stretched.get(key)!);
  },
});
const backend = remembering(await createNativeBackend());

const keysOf = (name: Name) => structuredClone(network.person(name));
const personOf = (name: Name) => ({ id: keysOf(name).id, ...keysOf(name).sign });
const unlockOf = (name: Name, kind: Exclude<Credential, 'keystore'>) =>
  ({
    passphrase: { kind, name, passphrase: PASSPHRASE },
    passkey: { kind, prf: sha256(utf8(name)) },
    'recovery-code': { kind, code: recoveryCodeOf(keysOf(name).root) },
  })[kind] as currentSdk.Unlock;

/** The ledger's proofs come from the in-memory network, and everything else from the servers under test. */
const wire: typeof fetch = (input, init) => {
  const url = fetchUrl(input);
  if (url.startsWith(provider.issuer) && isProviderDown) return Promise.reject(new TypeError('fetch failed'));
  return (/\/v1\/(genesis|institutions|changes|head)$/.test(url) ? network.fetchOf(0) : send)(input, init);
};

/** A `fetch` with the origin and cookies of a browser, which has signed in at the provider if `user` is given. */
async function browser(user?: string): Promise<typeof fetch> {
  const cookies = new Map<string, string>();
  const ask: typeof fetch = async (input, init = {}) => {
    const headers = new Headers(init.headers);
    headers.set('origin', node.origin);
    headers.set('cookie', [...cookies.values()].join('; '));
    const response = await wire(input, { ...init, headers });
    for (const set of response.headers.getSetCookie()) cookies.set(set.split('=')[0]!, set.split(';')[0]!);
    return response;
  };
  if (user === undefined) return ask;
  const { url } = (await (await ask(`${node.origin}/api/v1/openid/authorization`)).json()) as { url: string };
  const body = JSON.stringify({ query: (await signInAtProvider(url, user, 'password')).search });
  const headers = { 'content-type': 'application/json' };
  const back = await ask(`${node.origin}/api/v1/openid/callback`, { method: 'POST', headers, body });
  expect(await back.text()).toBe('');
  return ask;
}

const connect = (
  name: Name,
  credential: Credential,
  more = {},
  sdk: Pick<typeof currentSdk, 'connect'> = currentSdk,
) =>
  sdk.connect({
    node: node.origin,
    genesis: network.genesisBytes,
    backend,
    members: 'trust-node',
    ...(credential === 'keystore' ? { keys: keysOf(name) } : { unlock: unlockOf(name, credential) }),
    ...more,
  });

async function connectCli(name: Name, credential: Credential) {
  const files = {
    passphrase: { account: name },
    'recovery-code': { 'recovery-code-file': 'code' },
    keystore: { keystore: 'keystore' },
  }[credential as string];
  const { root } = keysOf(name);
  writeFileSync(join(folder, 'code'), recoveryCodeOf(root));
  if (credential === 'keystore')
    writeFileSync(join(folder, 'keystore'), await wrapRoot({ root, passphrase: PASSPHRASE }));
  const values = {
    node: node.origin,
    genesis: 'genesis',
    members: 'trust-node',
    'passphrase-file': 'passphrase',
    ...files,
  };
  const io = {
    out: () => undefined,
    err: () => undefined,
    cwd: folder,
    signal: new AbortController().signal,
  };
  return await openPersonClient({ options: new Options(values, folder), io });
}

const ROUTES: Record<string, (name: Name, credential: Credential) => Promise<currentSdk.PhrClient>> = {
  pages: async (name, credential) => connect(name, credential, { fetch: await browser() }),
  'pages, after her own staff sign-in': async (name, credential) =>
    connect(name, credential, { fetch: await browser(name === 'linked' ? 'linked' : 'unlinked') }),
  'pages, after a colleague’s staff sign-in': async (name, credential) =>
    connect(name, credential, { fetch: await browser('colleague') }),
  SDK: connect,
  'SDK of the last release': async (name, credential) => {
    const old = await releasedSdk(LAST_RELEASE);
    return connect(name, credential, { backend: remembering(old.backend) }, old.sdk);
  },
  phr: connectCli,
};

/** Whether the client has got the root, and a session with it. A suspended account gets the root alone. */
async function outcomeOf(name: Name, connecting: Promise<currentSdk.PhrClient>): Promise<string> {
  try {
    const client = await connecting;
    expect(client.keys.root).toEqual(keysOf(name).root);
    if (name !== 'suspended') await client.signIn();
    return OPENS;
  } catch (error) {
    if (!(error instanceof Error && 'api' in error && error.api)) throw error;
    return (error.api as { code: string }).code;
  }
}

function expectedOf(
  name: Name,
  credential: Credential,
  route: string,
  setting: Setting & { isRequired: boolean },
): string {
  if (name === 'linked' && setting.home !== undefined) return 'provider-elsewhere';
  if (name === 'linked') return route.includes('her own') ? OPENS : 'provider-required';
  return name !== 'patient' && setting.isRequired ? CREDENTIALS[credential] : OPENS;
}

async function start({ here, home, logSignIns = false, networks }: Setting): Promise<void> {
  await node?.dashboard.stop();
  const homeId = home === undefined ? services.nodeId : otherMember;
  for (const name of NAMES) {
    const { state = 'active', ...account } = { ...ACCOUNTS[name] } as { state?: 'pending' };
    services.addAccount(personOf(name), state, {
      ...account,
      home: homeId,
      ...(name === 'linked' && { login: linkedLogin }),
    });
  }
  services.staffPolicies = {
    of: (member) =>
      home !== undefined && toHex(member) === toHex(otherMember) ? { secondFactor: home } : undefined,
    exchange: () => Promise.resolve([]),
  };
  const openid = {
    ...CLIENT,
    issuer: provider.issuer,
    name: 'North ID',
    required: false,
    outageHours: 72,
    watchDays: 90,
  };
  node = await startTestDashboard({
    services,
    limits: { signInRate: UNLIMITED, addressRate: UNLIMITED, accountRate: UNLIMITED },
    options: {
      backend,
      accountsFile: join(folder, 'accounts.sqlite'),
      trustedNetworks: ['127.0.0.1'],
      openid,
      ...((here !== undefined || logSignIns) && {
        staff: {
          secondFactor: here ?? false,
          logSignIns,
          outageNetworks: networks,
          standInNetworks: networks,
        },
      }),
    },
  });
  provider.addClient({ ...CLIENT, redirectUris: [`${node.origin}/sign-in/callback`] });
}

const openIdStatusIn = async (ask: typeof fetch) =>
  (await (await ask(`${node.origin}/api/v1/openid`)).json()) as OpenIdStatus;

beforeAll(async () => {
  const users = ['linked', 'unlinked', 'colleague'].map((username) => ({
    username,
    password: 'password',
    name: username,
  }));
  provider = await LocalOpenIdProvider.start({
    users,
    clients: [{ ...CLIENT, redirectUris: ['http://127.0.0.1/'] }],
  });
  vi.stubGlobal('fetch', wire);
  network.commit([]);
  Object.assign(services, {
    selfSealer: createSelfSealer({
      backend,
      keys: deriveNodeKeys(backend, fakeNodeRoot(0)),
      formerKeys: [deriveNodeKeys(backend, fakeNodeRoot(2))],
    }),
  });
  services.current = { ...services.current, node: toHex(services.nodeId) };
  writeFileSync(join(folder, 'genesis'), network.genesisBytes);
  writeFileSync(join(folder, 'passphrase'), PASSPHRASE);
  await start({});
  for (const name of NAMES) {
    services.addAccount(personOf(name), 'active', { role: 'doctor', home: services.nodeId, login: null });
    const { account } = await connect(name, 'keystore');
    await account.addPassphrase({ name, passphrase: PASSPHRASE });
    await account.addPasskey({ prf: sha256(utf8(name)), label: 'Key' });
    await account.addRecoveryCode();
  }
  const own = await browser('linked');
  await (await connect('linked', 'keystore', { fetch: own })).signIn();
  linkedLogin = (await openIdStatusIn(own)).loginToLink!;
});
afterEach(() => void (isProviderDown = false));
afterAll(async () => {
  vi.unstubAllGlobals();
  await node.dashboard.stop();
  await provider.stop();
  rmSync(folder, { recursive: true });
});

it('has a row for every kind of credential and every role', () => {
  expect(Object.keys(CREDENTIALS)).toEqual([...WRAP_KINDS, 'keystore']);
  expect(new Set(Object.values(ACCOUNTS).map(({ role }) => role))).toEqual(new Set(PERSON_ROLES));
});

describe.each(Object.entries(SETTINGS))('with the second factor %s', (title, setting) => {
  beforeAll(() => start(setting));

  // The long tier runs every cell. Otherwise routes and accounts take turns, apart from the cells that matter most.
  const turn = Object.keys(SETTINGS).indexOf(title);
  const routes = ['on', 'off'].includes(title)
    ? Object.keys(ROUTES)
    : diagonal(Object.keys(ROUTES), turn + 2);

  it.each(routes)('%s', async (route) => {
    const [got, expected] = [{} as Record<string, string>, {} as Record<string, string>];
    const always = title !== 'on' ? [] : route === 'SDK' ? NAMES : (['linked'] as const);
    const names = new Set<Name>(['doctor', ...always, ...diagonal(NAMES, turn + routes.indexOf(route))]);
    for (const name of names)
      for (const credential of Object.keys(CREDENTIALS) as Credential[]) {
        if (route === 'phr' && credential === 'passkey') continue;
        got[`${name}, ${credential}`] = await outcomeOf(name, ROUTES[route]!(name, credential));
        expected[`${name}, ${credential}`] = expectedOf(name, credential, route, setting);
      }
    expect(got).toEqual(expected);
  });

  it('tells the pages whom to ask for a second factor', async () => {
    const stage = setting.isRequired ? 'required' : 'here' in setting ? 'announced' : undefined;
    for (const name of ['applicant', 'administrator', 'patient'] as const) {
      const ask = await browser();
      await (await connect(name, 'keystore', { fetch: ask })).signIn();
      expect((await openIdStatusIn(ask)).secondFactor).toBe(name === 'patient' ? undefined : stage);
    }
  });
});

describe('a required second factor', () => {
  it.each([
    [false, OPENS],
    [true, REFUSED],
  ])('is not waived by an outage of the provider alone (setting: %s)', async (here, outcome) => {
    await start({ here });
    await stopProvider();
    expect(await outcomeOf('linked', connect('linked', 'passphrase'))).toBe(outcome);
  });

  it('is replaced by the owner’s own session, and by nobody else’s', async () => {
    await start({ here: true });
    for (const name of ['doctor', 'administrator', 'patient'] as const) {
      const ask = await browser();
      await (await connect(name, 'passkey', { fetch: ask })).signIn();
      const outcome = await outcomeOf('doctor', connect('doctor', 'passphrase', { fetch: ask }));
      expect(outcome).toBe(name === 'doctor' ? OPENS : REFUSED);
    }
  });

  it.each([
    [false, OPENS],
    [true, 'unavailable'],
  ])('holds while the ledger has yet to show whose passphrase it is (setting: %s)', async (here, outcome) => {
    await start({ here });
    services.accounts.delete(toHex(keysOf('suspended').id));
    expect(await outcomeOf('suspended', connect('suspended', 'passphrase'))).toBe(outcome);
  });

  it('does not reveal whether an account exists to somebody with a wrong passphrase', async () => {
    await start({ here: true });
    const unlock = { ...unlockOf('doctor', 'passphrase'), passphrase: 'a guess at the passphrase' };
    await expect(connect('doctor', 'passphrase', { unlock })).rejects.toMatchObject({ code: 'open-failed' });
  });
});

const HERE = ['127.0.0.1'];
/** The test's requests come from `HERE`, so each of these lists says where the caller is. */
const PLACES = { inside: HERE, outside: ['192.0.2.0/24'], 'with no list': undefined };

async function stopProvider(): Promise<void> {
  await browser('linked');
  isProviderDown = true;
  // The node's first sweep may still bring an answer from before the outage.
  await expect
    .poll(() => {
      node.clock.advance(ANSWER_REUSE_MS);
      return outcomeOf('linked', connect('linked', 'passkey'));
    })
    .toBe(OPENS);
}

const waiversIn = ({ lines }: TestDashboard['logger']): string[] =>
  lines
    .filter(({ event }) => event.endsWith('-waived'))
    .map(
      ({ event, facts }) =>
        `${NAMES.find((name) => toHex(keysOf(name).id) === facts['staff'])} ${event} ${String(facts['ip'])}`,
    );

describe('while the provider is down', () => {
  it.each(Object.entries(PLACES))('a passphrase %s', async (place, networks) => {
    await start({ here: true, networks });
    await stopProvider();
    const others = place === 'inside' ? NAMES : diagonal(NAMES, place.length);
    for (const name of new Set<Name>(['linked', ...others])) {
      const opens = name === 'patient' || (name === 'linked' && place === 'inside');
      expect([name, await outcomeOf(name, connect(name, 'passphrase'))]).toEqual([
        name,
        opens ? OPENS : REFUSED,
      ]);
    }
    expect(waiversIn(node.logger)).toEqual(
      place === 'inside' ? ['linked second-factor-waived 127.0.0.1'] : [],
    );
  });

  it('nothing is waived if it answers, and only refuses every token', async () => {
    await start({ here: true, networks: HERE });
    await stopProvider();
    using _refusing = vi.spyOn(ProviderHealth.prototype, 'isRefusingEverybody', 'get').mockReturnValue(true);
    expect(await outcomeOf('linked', connect('linked', 'passphrase'))).toBe(REFUSED);
  });

  it('nothing is waived before the outage, after outageHours, for a suspended account or through an unknown proxy', async () => {
    await start({ here: true, networks: HERE });
    await browser('linked');
    const outcome = (more = {}) => outcomeOf('linked', connect('linked', 'passphrase', more));
    expect(await outcome()).toBe('provider-required');
    await stopProvider();
    const forwarded: typeof fetch = (input, init) =>
      wire(input, {
        ...init,
        headers: { ...Object.fromEntries(new Headers(init?.headers)), 'x-forwarded-for': HERE[0]! },
      });
    expect(await outcome({ fetch: forwarded })).toBe(REFUSED);
    const account = services.account(keysOf('linked').id)!;
    account.state = 'suspended';
    expect(await outcome()).toBe(REFUSED);
    account.state = 'active';
    node.clock.advance(3 * DAY_MS);
    expect(await outcome()).toBe('provider-unavailable');
    expect(waiversIn(node.logger)).toEqual([]);
  });
});

describe('at the stand-in', () => {
  const UNKNOWN = 'open-failed';
  const { standIn, standInFeed } = services;
  let members: StandInMembers;
  let north: ReturnType<StandInMembers['start']>;
  let east: TestDashboard;

  async function arrange(here: boolean, networks?: string[], { logSignIns = false, ...options } = {}) {
    await east?.dashboard.stop();
    members = new StandInMembers(network.nodes.map(({ id }) => id));
    north = members.start('north', { standIn: 'east', secondFactor: here, logSignIns });
    await node.dashboard.stop();
    services.standInFeed = north.standInFeed;
    await start({ here, networks, logSignIns });
    await browser('linked');
    const host = members.start('east', { standsInFor: ['north'] });
    const hosting = Object.assign(new HardeningServices(network, 1), host, {
      accounts: services.accounts,
      away: [0],
    });
    hosting.status = () => {
      const seen = members.statusAt('east');
      return { ...hosting.current, node: toHex(otherMember), ...seen, ...host.standIn.statusAt(seen) };
    };
    east = await startTestDashboard({
      services: hosting,
      limits: { signInRate: UNLIMITED, addressRate: UNLIMITED, accountRate: UNLIMITED },
      options: { backend, name: 'east', trustedNetworks: HERE, ...options },
    });
    await north.standInFeed.check();
    members.away.add('north');
    return host;
  }

  const atEast = (name: Name, credential: Credential, more = {}) =>
    connect(name, credential, { node: east.origin, ...more });
  const guestOutcome = (name: Name, credential: Credential = 'passphrase', more = {}) =>
    outcomeOf(name, atEast(name, credential, more)).catch((error: { code: string }) => error.code);

  afterAll(async () => {
    await east.dashboard.stop();
    await node.dashboard.stop();
    Object.assign(services, { standIn, standInFeed });
  });

  describe.each([false, true])('with the second factor set to %s', (here) => {
    it.each(Object.entries(PLACES))('%s', async (place, networks) => {
      const host = await arrange(here, networks);
      const listed: Name[] = !here
        ? ['doctor', 'server', 'administrator', 'linked']
        : networks
          ? ['linked']
          : [];
      const [got, expected] = [{} as Record<string, string>, {} as Record<string, string>];
      const turn = Object.keys(PLACES).indexOf(place) + (here ? 3 : 0);
      const others = here && place === 'inside' ? NAMES : diagonal(NAMES, turn);
      for (const name of new Set<Name>(['linked', ...others]))
        for (const credential of Object.keys(CREDENTIALS) as Credential[]) {
          if (credential !== 'passphrase' && name !== 'linked' && !diagonal(NAMES, turn).includes(name))
            continue;
          const ofPassphrase = !listed.includes(name) ? UNKNOWN : place === 'outside' ? REFUSED : OPENS;
          got[`${name}, ${credential}`] = await guestOutcome(name, credential);
          expected[`${name}, ${credential}`] =
            { passphrase: ofPassphrase, passkey: UNKNOWN }[credential as string] ?? OPENS;
        }
      expect(got).toEqual(expected);

      members.away.clear();
      await north.standInFeed.check();
      const ready = listed.length;
      expect(north.standInFeed.statusAt(members.statusAt('north')).standIn).toMatchObject({
        staff: 4,
        ready,
      });
      const waivers = waiversIn(north.logger);
      expect(waivers).toEqual(waiversIn(host.logger));
      expect(waivers.includes('linked second-factor-waived 127.0.0.1')).toBe(here && place === 'inside');
      expect(waivers).toContain('linked staff-sign-in-waived 127.0.0.1');
    });
  });

  it('the stand-in’s own setting plays no part, and the home’s log gets every sign-in that it asks for', async () => {
    await arrange(false, undefined, {
      logSignIns: true,
      staff: { secondFactor: true, logSignIns: false },
    } as never);
    expect(await guestOutcome('doctor')).toBe(OPENS);
    members.away.clear();
    await north.standInFeed.check();
    expect(north.logger.lines).toMatchObject([
      { event: 'unlocked', facts: { staff: toHex(keysOf('doctor').id) } },
    ]);
  });

  it('no wrap in the list was hardened by the stand-in', async () => {
    await arrange(false);
    const hosting = east.services as HardeningServices;
    // Only the stand-in's own evaluation is left, presented through the home node's client.
    const lookups: string[] = [];
    services.away = [2, 3];
    const spy: typeof fetch = (input, init) => {
      if (fetchUrl(input).endsWith('/unlock'))
        lookups.push((JSON.parse(init!.body as string) as { lookup: string }).lookup);
      return wire(input, init);
    };
    await connect('doctor', 'passphrase', { fetch: spy }).finally(() => (services.away = []));
    expect(hosting.standIn.find(Buffer.from(lookups[0]!, 'hex'))).toBeUndefined();
    expect(await guestOutcome('doctor')).toBe(OPENS);
  });

  it.each([
    ['her node is back', 'doctor', () => members.away.clear(), UNKNOWN],
    ['she is suspended', 'linked', { state: 'suspended' }, 'forbidden'],
    ['her keys are replaced', 'doctor', { signPublicKey: new Uint8Array(32) }, UNKNOWN],
    ['she belongs to another member', 'doctor', { home: network.nodes[2]!.id }, UNKNOWN],
    ['she is linked to another login', 'linked', { login: '0'.repeat(64) }, 'provider-elsewhere'],
    ['she has been linked since', 'doctor', { login: '0'.repeat(64) }, 'provider-elsewhere'],
    ['outageHours have passed', 'linked', () => members.clock.advance(3 * DAY_MS + 1), 'provider-elsewhere'],
    ['the list is eight days old', 'doctor', () => east.clock.advance(8 * DAY_MS), UNKNOWN],
    ['the stand-in is cut off', 'doctor', () => void members.away.add('east'), 'no-quorum'],
  ] as const)('a passphrase stops working when %s', async (_, name, change, outcome) => {
    await arrange(false);
    expect(await guestOutcome(name)).toBe(OPENS);
    if (typeof change === 'function') change();
    else Object.assign(services.account(keysOf(name).id)!, change);
    expect(await guestOutcome(name)).toBe(outcome);
  });

  it.each([
    ['does not block the waiver', true, 'inside', OPENS],
    ['does not escape the listed networks', false, 'outside', REFUSED],
  ] as const)(
    'a passphrase that she left there before she was linked %s',
    async (_, here, place, outcome) => {
      await arrange(here, PLACES[place]);
      const account = services.account(keysOf('linked').id)!;
      const { login } = account;
      members.away.clear();
      account.login = null;
      await (
        await atEast('linked', 'keystore')
      ).account.addPassphrase({ name: 'linked', passphrase: PASSPHRASE });
      Object.assign(account, { login });
      members.away.add('north');
      expect(await guestOutcome('linked')).toBe(outcome);
    },
  );

  it('the waiver ends when she is unlinked', async () => {
    await arrange(true, HERE);
    services.account(keysOf('linked').id)!.login = null;
    expect(await guestOutcome('linked')).toBe(REFUSED);
  });

  it('a linked guest keeps her session when her node is back, until it stops vouching for her', async () => {
    await arrange(true, HERE);
    const token = await east.signIn(personOf('linked'));
    const status = async () => (await east.ask({ path: '/api/v1/wraps', token })).status;
    members.away.clear();
    expect(await status()).toBe(200);
    expect(await guestOutcome('linked', 'keystore')).toBe('provider-elsewhere');
    node.clock.advance(3 * DAY_MS);
    members.clock.advance(3 * DAY_MS);
    expect(await status()).toBe(401);
  });

  it('a guest can add a passkey, but no passphrase, and a change at home reaches the stand-in', async () => {
    await arrange(false);
    const { account } = await atEast('doctor', 'passphrase');
    const changed = { name: 'doctor', passphrase: 'a passphrase for the outage' };
    await expect(account.changePassphrase(changed)).rejects.toMatchObject({
      api: { facts: { why: 'set-at-home' } },
    });
    await (
      await atEast('applicant', 'keystore')
    ).account.addPassphrase({ name: 'applicant', passphrase: PASSPHRASE });
    await account.addPasskey({ prf: sha256(utf8('doctor')), label: 'Key' });
    expect(await guestOutcome('doctor', 'passkey')).toBe(OPENS);

    const changeAtHome = async (to: typeof changed) => {
      members.away.clear();
      await (await connect('doctor', 'keystore')).account.changePassphrase(to);
      await north.standInFeed.check();
      members.away.add('north');
    };
    await changeAtHome(changed);
    expect(await guestOutcome('doctor')).toBe(UNKNOWN);
    await changeAtHome({ name: 'doctor', passphrase: PASSPHRASE });
    expect(await guestOutcome('doctor')).toBe(OPENS);
  });

  it('a passphrase that an installed client set works after one sign-in at home', async () => {
    await arrange(false);
    members.away.clear();
    const old = await releasedSdk('0.8.0');
    const { account } = await connect('doctor', 'keystore', { backend: remembering(old.backend) }, old.sdk);
    await account.changePassphrase({ name: 'doctor', passphrase: PASSPHRASE });
    expect(await north.standInFeed.check()).toMatchObject({ unrenewed: 1 });
    const before = services.current;
    services.current = { ...before, ...members.statusAt('north') };
    await connect('doctor', 'passphrase').finally(() => (services.current = before));
    expect(await north.standInFeed.check()).toMatchObject({ unrenewed: 0 });
    members.away.add('north');
    expect(await guestOutcome('doctor')).toBe(OPENS);
  });
});

describe('staff.logSignIns', () => {
  const namedLines = () =>
    node.logger.lines
      .filter(({ facts }) => 'staff' in facts || 'ip' in facts)
      .map(({ event, facts }) =>
        [NAMES.find((name) => toHex(keysOf(name).id) === facts['staff']), event, facts['ip']].join(' '),
      );

  async function signInEverybody(): Promise<void> {
    for (const name of ['patient', 'applicant', 'doctor', 'linked'] as const)
      for (const credential of ['passphrase', 'passkey'] as const)
        await outcomeOf(name, connect(name, credential));
    await trySignIn(node.ask, services, personOf('suspended'));
    await trySignIn(node.ask, services, { ...personOf('auditor'), secretKey: personOf('patient').secretKey });
    const { account } = await connect('server', 'keystore');
    await account.addRecoveryCode();
    const token = await node.signIn(personOf('administrator'));
    await node.ask({
      method: 'POST',
      path: '/api/v1/wraps/removal',
      token,
      json: { lookup: '0'.repeat(63) },
    });
  }

  it('names professionals only, and only for a request that has proved a secret of theirs, also in a flood', async () => {
    await start({ here: true, logSignIns: true });
    const patient = await connect('patient', 'keystore');
    for (let i = 0; i <= LINES_PER_MINUTE_MAX; i += 1) {
      await patient.signIn();
      await node.ask({ method: 'POST', path: '/api/v1/session', json: {} });
    }
    expect(node.logger.lines.filter(({ event }) => event === 'signed-in')).toHaveLength(LINES_PER_MINUTE_MAX);
    await signInEverybody();
    expect(namedLines()).toEqual(
      [
        'doctor sign-in-refused',
        'doctor unlocked',
        'doctor signed-in',
        'linked sign-in-refused',
        'linked sign-in-refused',
        'suspended sign-in-refused',
        'server signed-in',
        'server way-in-added',
        'administrator signed-in',
        'administrator way-in-refused',
      ].map((line) => `${line} 127.0.0.1`),
    );
  });

  it.each([
    ['person.rotate-keys', 'keys-replaced'],
    ['login.link', 'login-linked'],
  ])('records %s as a change of credentials', async (kind, event) => {
    await start({ logSignIns: true });
    const token = await node.signIn(personOf('doctor'));
    const describing = vi.spyOn(services, 'describe').mockReturnValue({ kind, sender: keysOf('doctor').id });
    await node.ask({
      method: 'POST',
      path: '/api/v1/transactions',
      token,
      json: transactionOf(kind, 'doctor'),
    });
    describing.mockRestore();
    expect(namedLines().at(-1)).toBe(`doctor ${event} 127.0.0.1`);
  });

  it('says that the address is the administrator’s when he ends somebody’s sessions', async () => {
    await start({ logSignIns: true });
    await (await connect('administrator', 'keystore')).account.endSessionsOf(keysOf('doctor').id);
    expect(node.logger.lines.findLast(({ event }) => event === 'sessions-ended')?.facts).toMatchObject({
      staff: toHex(keysOf('doctor').id),
      administrator: toHex(keysOf('administrator').id),
    });
  });

  it('records a root that is released in a session that was left open', async () => {
    await start({ here: true, logSignIns: true });
    const ask = await browser();
    await (await connect('doctor', 'keystore', { fetch: ask })).signIn();
    await connect('doctor', 'passphrase', { fetch: ask });
    expect(namedLines()).toEqual(['doctor signed-in 127.0.0.1', 'doctor unlocked 127.0.0.1']);
  });

  it('does not give away the address of a patient who shares it with a professional', async () => {
    await start({ logSignIns: true });
    for (const name of ['patient', 'doctor'] as const) await node.signIn(personOf(name));
    const [patient, doctor] = node.logger.lines.filter(({ event }) => event === 'signed-in');
    expect(Object.values(doctor!.facts)).toContain('127.0.0.1');
    expect(Object.values(doctor!.facts)).not.toContain(patient!.facts['from']);
  });

  it('names nobody while it is off', async () => {
    await start({ here: true });
    await signInEverybody();
    expect(namedLines()).toEqual([]);
    expect(node.logger.lines.map(({ event }) => event)).not.toContain('unlocked');
  });

  it('is refused with a log level that would drop its lines', () => {
    const config = {
      name: 'north',
      listen: ['/ip4/127.0.0.1/tcp/7400'],
      api: { port: 7401 },
      staff: { logSignIns: true },
    };
    expect(() => parseConfig(config, '/')).not.toThrow();
    expect(() => parseConfig({ ...config, logLevel: 'warn' }, '/')).toThrow('needs the logLevel info');
  });
});

describe('phr doctor', () => {
  async function findings(staff: object | undefined, keyOf = 0): Promise<string[]> {
    const dir = mkdtempSync(join(folder, 'node-'));
    createNodeKeyFile(join(dir, 'node.key'), { root: fakeNodeRoot(keyOf), devnet: false });
    const config = parseConfig(
      { name: 'north', listen: ['/ip4/127.0.0.1/tcp/7400'], api: { port: node.port }, staff },
      dir,
    );
    vi.spyOn(Date, 'now').mockReturnValueOnce(node.clock.now());
    return (await diagnoseSecondFactor(config, backend, true)).map(({ state, text }) => `${state}: ${text}`);
  }

  beforeAll(async () => {
    await start({});
    for (const name of ['patient', 'server', 'linked'] as const) {
      const { account } = await connect(
        name,
        'keystore',
        name === 'linked' ? { fetch: await browser(name) } : {},
      );
      await account.removeWrap((await account.wraps()).find(({ kind }) => kind === 'passkey')!.lookup);
    }
  });
  afterEach(() => void vi.restoreAllMocks());

  it('warns without the setting, lists whom it would stop, and names the members that may not know it', async () => {
    const members = [
      { name: 'east', answer: 'applies' },
      { name: 'west', answer: 'silent' },
    ] as const;
    services.staffPolicies.exchange = () => Promise.resolve([...members]);
    expect(await findings(undefined)).toEqual([
      'warning: a passphrase alone opens a staff account, because the second factor is only announced',
      expect.stringMatching(
        `would stop 1 account .*: ${toHex(keysOf('server').id).slice(0, 8)} \\(staff\\)$`,
      ),
      expect.stringContaining('1 linked account without a passkey'),
      expect.stringMatching(/did not answer.*: west$/),
    ]);
  });

  it('reports the running node’s setting, and gets no report without its key', async () => {
    const staff = { secondFactor: true, logSignIns: true };
    expect((await findings(staff))[0]).toMatch(/^failed: .* at the running node/);
    await start({ here: true });
    expect((await findings(staff))[0]).toMatch(/^ok/);
    expect(await findings(staff, 1)).toEqual([expect.stringMatching(/^skipped/)]);
  });

  it('gets no report with a node key that has been replaced', async () => {
    await start({ here: true });
    const staff = { secondFactor: true, logSignIns: true };
    expect(await findings(staff, 2)).toEqual([expect.stringMatching(/^skipped/)]);
  });

  it('counts nothing while the node is still fetching its accounts', async () => {
    await start({ here: true });
    vi.spyOn(services, 'lag').mockReturnValue({ ledger: 'none', isFetchingAccounts: true });
    const staff = { secondFactor: true, logSignIns: true };
    expect(await findings(staff)).toEqual([expect.stringMatching(/^skipped/)]);
  });
});
