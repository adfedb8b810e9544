/**
 * Outages on four real nodes. North requires the second factor, and South does not. East, behind a proxy, stands in for
 * both. West begins with the last release. All addresses but those on loopback appear only in headers and settings.
 */
import { writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { DAY_MS, HOUR_MS } from '#base';
import { fromHex, sha256, toHex, utf8 } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { readPerson, stateKeys } from '#consensus/ledger';
import { connect, newRecoveryCode, type PhrClient } from '#client';
import { foundTeam } from '../support/jobless-staff.ts';
import { LocalOpenIdProvider } from '../../scripts/devnet/openid-provider.ts';
import { genesisFile } from '../../scripts/devnet/prepare.ts';
import { needsLinux } from '../linux-only.ts';
import { signInAtProvider } from '../support/openid.ts';
import { LAST_RELEASE, releasedSdk, unpackReleasedPhr } from '../support/released-programs.ts';
import { phr } from '../unit/cli/run-phr.ts';
import { fetchUrl } from '../unit/sdk/support/fake-responses.ts';
import { LONG_RETRY, NODE_NAMES, type NodeName } from './support/four-nodes.ts';
import { OutageNetwork, WAIT } from './support/outage-network.ts';

/** North sees its wards at `WARD`. East's proxy sees them at the hospital's public address. */
const [WARD, HOSPITAL, STRANGER] = ['127.0.0.2', '198.51.100.7', '203.0.113.9'];
const PASSPHRASE = 'nine lanterns by the river';
const [OPENS, REFUSED, UNKNOWN] = ['opens', 'second-factor-required', 'open-failed'];
const ILSE = { familyName: 'Brandt', givenNames: 'Ilse', birthDate: '1939-05-06' };
const ERNA = { familyName: 'Vogel', givenNames: 'Erna', birthDate: '1941-03-02' };
const STEP = 4 * WAIT.timeout;

const backend = await createNativeBackend();
const network = new OutageNetwork(backend);
let provider: LocalOpenIdProvider | undefined;
/** North's ward with Ilse, and South's with Erna. */
let north: Awaited<ReturnType<typeof foundWard>>, south: typeof north;
let guest: PhrClient;

/** A `fetch` whose request for the wrapped root has this source address or these headers. */
const via =
  (more: { localAddress?: string; headers?: Record<string, string> }): typeof fetch =>
  (input, init) => {
    if (!fetchUrl(input).endsWith('/unlock')) return fetch(input, init);
    const headers = { ...Object.fromEntries(new Headers(init?.headers)), ...more.headers };
    return new Promise((resolve, reject) => {
      const sent = request(fetchUrl(input), { method: 'POST', ...more, headers, agent: false }, (answer) => {
        const head = { status: answer.statusCode!, headers: answer.headers as Record<string, string> };
        answer.toArray().then((chunks) => resolve(new Response(Buffer.concat(chunks), head)), reject);
      });
      sent.on('error', reject).end(init?.body);
    });
  };
const fromWard = via({ localAddress: WARD });
const proxied = (from?: string) =>
  via({ headers: { host: 'east.example', ...(from && { 'x-forwarded-for': from }) } });

const passphraseOf = (name: string) => ({ kind: 'passphrase', name, passphrase: PASSPHRASE }) as const;
const passkey = (secret: string) => ({ kind: 'passkey', prf: sha256(utf8(secret)) }) as const;
const typed = (name: string, at: NodeName, send?: typeof fetch) =>
  network.signIn(passphraseOf(name), at, send);
const outcomeOf = (attempt: Promise<unknown>): Promise<string> =>
  attempt.then(
    () => OPENS,
    (error: { api?: { code: string }; code: string }) => error.api?.code ?? error.code,
  );

async function typedWithRelease(at: NodeName, send: typeof fetch) {
  const old = await releasedSdk(LAST_RELEASE);
  const node = { node: network.urlOf(at), genesis: network.genesis, members: 'trust-node' };
  return await old.sdk.connect({ ...node, backend: old.backend, fetch: send, unlock: passphraseOf('lena') });
}

async function textsOf(
  chart: ReturnType<PhrClient['chart']>,
  type = 'AllergyIntolerance',
): Promise<string[]> {
  const { entries } = await chart.search({ type }, LONG_RETRY);
  return entries.map(({ resource }) => (resource['code'] as { text: string }).text);
}

/** A `fetch` with the origin and cookies of a browser at North that has signed in at the provider. */
async function browserOf(username: string): Promise<typeof fetch> {
  const origin = network.urlOf('north');
  const cookies = new Map<string, string>();
  const ask: typeof fetch = async (input, init = {}) => {
    const headers = new Headers(init.headers);
    headers.set('origin', origin);
    headers.set('cookie', [...cookies.values()].join('; '));
    const response = await fetch(input, { ...init, headers });
    for (const set of response.headers.getSetCookie()) cookies.set(set.split('=')[0]!, set.split(';')[0]!);
    return response;
  };
  const { url } = (await (await ask(`${origin}/api/v1/openid/authorization`)).json()) as { url: string };
  const body = JSON.stringify({ query: (await signInAtProvider(url, username, 'password')).search });
  await ask(`${origin}/api/v1/openid/callback`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body,
  });
  return ask;
}

async function link(name: string): Promise<void> {
  const browser = await browserOf(name);
  const client = network.client(name, 'north', { fetch: browser });
  await client.signIn();
  const { loginToLink } = (await (await browser(`${network.urlOf('north')}/api/v1/openid`)).json()) as {
    loginToLink: string;
  };
  await client.submit('login.link', { login: fromHex(loginToLink) }, LONG_RETRY);
}

/** Founds a team, and enrols a patient who has an allergy and can be found by name. */
async function foundWard(at: NodeName, doctors: [PhrClient, ...PhrClient[]], identity: typeof ILSE) {
  const [lead] = doctors;
  const team = await foundTeam('Ward', network.administrators(at), doctors, LONG_RETRY);
  const { identifiers } = await lead.identities.check(lead.keys.id, identity, LONG_RETRY);
  const profile = { family: identity.familyName, given: identity.givenNames, birthDate: identity.birthDate };
  const { patient } = await lead.cards.enrol({ profile, identifiers, team, emergency: true }, LONG_RETRY);
  await lead
    .chart({ patient })
    .create({ resourceType: 'AllergyIntolerance', code: { text: 'Latex' } }, LONG_RETRY);
  return { team, patient };
}

const untilEastStandsInFor = (names: string[]) =>
  vi.waitFor(async () => {
    const { standsInFor } = await network.status('east');
    expect(standsInFor?.flatMap(({ name, isActive }) => (isActive ? name : []))).toEqual(names);
  }, WAIT);

async function searchOf(client: PhrClient, identity: typeof ILSE) {
  const { matches, unchecked } = await client.identities.find(identity, { ...LONG_RETRY, emergency: true });
  const nameOf = (id: Uint8Array) => NODE_NAMES.find((name) => toHex(network.idOf(name)) === toHex(id))!;
  const refusals = unchecked.filter(({ code }) => code !== 'witnesses-away');
  return {
    found: matches.map(({ person }) => person),
    unchecked: refusals.map(({ institution }) => nameOf(institution)).toSorted(),
  };
}

beforeEach((context) => needsLinux(context, 'several loopback addresses'));

beforeAll(async () => {
  await network.prepare(23_100, 7);
  const client = { clientId: 'pages', clientSecret: 'test secret' };
  provider = await LocalOpenIdProvider.start({
    users: ['lena', 'lars', 'lisa'].map((username) => ({ username, password: 'password', name: username })),
    clients: [{ ...client, redirectUris: [`${network.urlOf('north')}/sign-in/callback`] }],
  });
  const clientSecretFile = join(network.scratch, 'secret');
  writeFileSync(clientSecretFile, client.clientSecret, { mode: 0o600 });
  writeFileSync(join(network.scratch, 'passphrase'), PASSPHRASE, { mode: 0o600 });
  network.configure('north', {
    openid: { issuer: provider.issuer, clientId: client.clientId, clientSecretFile, name: 'North ID' },
    standIn: 'east',
    staff: { secondFactor: true, outageNetworks: [WARD], standInNetworks: [HOSPITAL, '127.0.0.1'] },
  });
  network.configure('south', { standIn: 'east' });
  network.configure('east', {
    standsInFor: ['north', 'south'],
    api: {
      behindProxy: true,
      publicOrigin: 'https://east.example',
      probePublicOrigin: false,
      trustedNetworks: ['127.0.0.1'],
    },
  });
  for (const name of ['north', 'east', 'south'] as const) network.start(name);
  network.start('west', unpackReleasedPhr(LAST_RELEASE, join(network.scratch, 'release')));
  await network.untilWorking();
  await Promise.all(NODE_NAMES.map((at) => network.administrators(at)[0].identities.ensureKey(LONG_RETRY)));

  // lena and lars are linked. lisa is linked, and has no passphrase. otto is not linked.
  const lena = await network.hire('lena', 'doctor', 'north');
  const lars = await network.hire('lars', 'doctor', 'north');
  const lisa = await network.hire('lisa', 'doctor', 'north');
  const otto = await network.hire('otto', 'doctor', 'north');
  const sam = await network.hire('sam', 'doctor', 'south');
  const sara = await network.hire('sara', 'doctor', 'south');
  const pat = await network.hire('pat', 'patient', 'south');
  const [ingrid] = network.administrators('north');
  for (const [name, { account }] of Object.entries({ lena, lars, otto, sam, pat, ingrid }))
    await account.addPassphrase(passphraseOf(name), LONG_RETRY);
  await lisa.account.addPasskey({ ...passkey('lisa'), label: 'Key' });
  await network.client('otto', 'east').account.addPasskey({ ...passkey('spare'), label: 'Key at East' });
  north = await foundWard('north', [lena, lisa, otto], ILSE);
  south = await foundWard('south', [sam, sara], ERNA);
  await sara.rotation.replaceKeys(
    { recoveryCode: newRecoveryCode(), credential: passphraseOf('sara') },
    LONG_RETRY,
  );
  for (const name of ['lena', 'lars', 'lisa']) await link(name);
}, 2 * STEP);

afterAll(async () => {
  await provider?.stop();
  await network.close();
});

describe('while all is well', { timeout: STEP }, () => {
  it('the status and phr doctor say for how many staff the stand-in is ready', async () => {
    const standInOf = async (name: NodeName) => (await network.status(name)).standIn;
    const ready = { name: 'east', url: 'https://east.example' };
    await expect.poll(() => standInOf('north'), WAIT).toEqual({ ...ready, staff: 6, ready: 2 });
    await expect.poll(() => standInOf('south'), WAIT).toEqual({ ...ready, staff: 4, ready: 2 });
    const printed = async (command: string, at: NodeName) =>
      (await phr([command, '--config', network.configOf(at)])).out.replaceAll(/\s+/g, ' ');
    for (const command of ['status', 'doctor']) {
      expect(await printed(command, 'north')).toContain(
        'east is ready at https://east.example, for the passphrases of 2 of 6',
      );
      expect(await printed(command, 'east')).toContain('this node has the list of south');
    }
  });

  it('a linked doctor needs her staff sign-in, and nothing opens at the stand-in', async () => {
    expect(await outcomeOf(typed('lena', 'north', fromWard))).toBe('provider-required');
    expect(await outcomeOf(typed('lena', 'north', await browserOf('lena')))).toBe(OPENS);
    expect(await outcomeOf(typed('lena', 'east', proxied(HOSPITAL)))).toBe(UNKNOWN);
    expect(await outcomeOf(network.client('lena', 'east').signIn())).toBe('provider-elsewhere');
    expect(await outcomeOf(searchOf(network.client('otto', 'east'), ERNA))).toBe('forbidden');
  });
});

describe('while the provider is down', { timeout: STEP }, () => {
  it('a ward replaces the staff sign-in of a linked doctor, also with the last release', async () => {
    await provider?.stop();
    provider = undefined;
    await expect.poll(() => outcomeOf(network.signIn(passkey('lisa'), 'north')), WAIT).toBe(OPENS);
    await expect.poll(() => outcomeOf(network.client('lena', 'north').signIn()), WAIT).toBe(OPENS);
    expect(await textsOf((await typed('lena', 'north', fromWard)).chart({ patient: north.patient }))).toEqual(
      ['Latex'],
    );
    expect(await outcomeOf(typedWithRelease('north', fromWard))).toBe(OPENS);
  });

  it.each([
    ['a linked doctor outside', 'lena', via({ localAddress: '127.0.0.3' })],
    [
      'one who claims a ward',
      'lena',
      via({ localAddress: '127.0.0.3', headers: { 'x-forwarded-for': WARD } }),
    ],
    ['an unlinked doctor on a ward', 'otto', fromWard],
    ['an administrator on a ward', 'ingrid', fromWard],
  ])('it is not waived for %s', async (_, name, send) => {
    expect(await outcomeOf(typed(name, 'north', send))).toBe(REFUSED);
  });
});

describe('while her node is dead too', { timeout: STEP }, () => {
  beforeAll(async () => {
    await network.signal('north', 'SIGKILL');
    await untilEastStandsInFor(['north']);
    guest = await typed('lena', 'east', proxied(HOSPITAL));
  }, STEP);

  it('a guest reads, writes, acknowledges and shares', async () => {
    const chart = guest.chart({ patient: north.patient });
    expect(await textsOf(chart)).toEqual(['Latex']);
    await chart.create({ resourceType: 'Condition', code: { text: 'Seen during the outage' } }, LONG_RETRY);
    const breathing = {
      resourceType: 'Observation',
      status: 'final',
      category: [
        {
          coding: [
            { system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: 'vital-signs' },
          ],
        },
      ],
      code: { coding: [{ system: 'http://loinc.org', code: '9279-1' }] },
      effectiveDateTime: new Date().toISOString(),
      valueQuantity: { value: 40, system: 'http://unitsofmeasure.org', code: '/min' },
    };
    await network.client('otto', 'east').chart({ patient: north.patient }).create(breathing, LONG_RETRY);
    const urgent = async () =>
      (await guest.worklist.list(LONG_RETRY)).items.filter(({ kind }) => kind === 'urgent-value');
    await expect.poll(urgent, WAIT).toHaveLength(1);
    await guest.worklist.acknowledge((await urgent())[0]!, LONG_RETRY);
    await expect.poll(urgent, WAIT).toEqual([]);

    const sam = network.client('sam', 'south');
    const share = { delegate: sam.keys.id, categories: ['allergy'], expiresAtMs: Date.now() + DAY_MS };
    const { grant } = await chart.share(share, LONG_RETRY);
    await expect.poll(() => textsOf(sam.chart({ grant })), WAIT).toEqual(['Latex']);
  });

  it('she searches by name, is told whom it missed, and uses emergency access', async () => {
    expect((await searchOf(guest, ERNA)).unchecked).toEqual(['north']);
    const init = {
      patient: south.patient,
      reason: 'ETREAT',
      text: 'unconscious',
      lifetimeMs: HOUR_MS,
    } as const;
    const { emergency } = await guest.emergencies.request(init, LONG_RETRY);
    await network.administrators('north', 'east')[0].emergencies.countersign(emergency, LONG_RETRY);
    const { records } = await guest.emergencies.open(emergency, LONG_RETRY);
    expect(records.map(({ resource }) => new TextDecoder().decode(resource)).join()).toContain('Latex');
  });

  it('the desk enrols, and leaves the check for duplicates until later', async () => {
    await expect(guest.identities.check(guest.keys.id, ERNA)).rejects.toMatchObject({
      reason: 'own-tags-unavailable',
    });
    const profile = { family: 'Kranz', given: 'Olga', birthDate: '1950-01-02' };
    const { patient } = await guest.cards.enrol({ profile, team: north.team, emergency: true }, LONG_RETRY);
    const { get } = await guest.read([stateKeys.person(patient)]);
    expect(readPerson(get, patient)).toMatchObject({ status: 'active', home: network.idOf('north') });
  });

  it.each([
    ['a linked doctor outside', 'lena', 'east', proxied(STRANGER), REFUSED],
    [
      'one who claims the hospital before the proxy’s entry',
      'lena',
      'east',
      proxied(`${HOSPITAL}, ${STRANGER}`),
      REFUSED,
    ],
    [
      'one who goes around the proxy',
      'lena',
      'east',
      via({ headers: { 'x-forwarded-for': HOSPITAL } }),
      REFUSED,
    ],
    ['an unlinked doctor', 'otto', 'east', proxied(HOSPITAL), UNKNOWN],
    ['an administrator', 'ingrid', 'east', proxied(HOSPITAL), UNKNOWN],
    ['a linked doctor at another member', 'lena', 'south', fetch, UNKNOWN],
    ['one at a member that runs the last release', 'lena', 'west', fetch, UNKNOWN],
  ] as const)('a passphrase opens nothing for %s', async (_, name, at, send, outcome) => {
    expect(await outcomeOf(typed(name, at, send))).toBe(outcome);
  });

  it('a recovery code and a passkey that was added there work, and so does a passphrase in the last release’s SDK', async () => {
    const code = network.client('lisa', 'east').account.recoveryCode();
    for (const unlock of [{ kind: 'recovery-code', code } as const, passkey('spare')])
      expect(await textsOf((await network.signIn(unlock, 'east')).chart({ patient: north.patient }))).toEqual(
        ['Latex'],
      );
    expect(await outcomeOf(typedWithRelease('east', proxied(HOSPITAL)))).toBe(OPENS);
  });

  it('a passphrase can be neither changed at the stand-in, nor planted at another member', async () => {
    const changed = { name: 'lena', passphrase: `${PASSPHRASE} and more` };
    expect(await outcomeOf(guest.account.changePassphrase(changed))).toBe('wrap-refused');
    await network.client('otto', 'south').account.addPassphrase(passphraseOf('otto'));
    expect(await outcomeOf(typed('otto', 'south'))).toBe(REFUSED);
  });

  it('a suspension applies at once', async () => {
    const lars = await typed('lars', 'east', proxied(HOSPITAL));
    await network.administrators('north', 'east')[0].people.suspend(lars.keys.id, LONG_RETRY);
    expect(await outcomeOf(lars.account.wraps())).toBe('forbidden');
    expect(await outcomeOf(typed('lars', 'east', proxied(HOSPITAL)))).toBe('forbidden');
  });

  it('no address counts behind a proxy that writes none, until the stand-in restarts', async () => {
    expect(await outcomeOf(typed('lena', 'east', proxied()))).toBe(REFUSED);
    expect(await outcomeOf(typed('lena', 'east', proxied(HOSPITAL)))).toBe(REFUSED);
    await network.signal('east', 'SIGKILL');
    network.start('east');
    await network.untilWorking(['east', 'south', 'west']);
    guest = await typed('lena', 'east', proxied(HOSPITAL));
  });
});

describe('when her node is back', { timeout: STEP }, () => {
  it('the stand-in closes, but her session there goes on, and her entry is at home once', async () => {
    network.start('north');
    await network.untilWorking();
    await untilEastStandsInFor([]);
    expect(await outcomeOf(typed('lena', 'east', proxied(HOSPITAL)))).toBe(UNKNOWN);
    expect(await outcomeOf(guest.account.sessions())).toBe(OPENS);
    const chart = network.client('otto', 'north').chart({ patient: north.patient });
    expect(await textsOf(chart, 'Condition')).toEqual(['Seen during the outage']);
  });

  it('its log has every waiver, with her account and address', async () => {
    const waivers = () =>
      network
        .logOf('north')
        .filter(
          (line) =>
            Object.values(line).includes('second-factor-waived') && line['staff'] === toHex(guest.keys.id),
        )
        .map((line) => [line['ip'], line['standIn']].join(' ').trim());
    await expect
      .poll(waivers, WAIT)
      .toEqual([WARD, WARD, ...Array.from({ length: 3 }, () => `${HOSPITAL} east`)]);
  });
});

describe('while a node without the second factor hangs', { timeout: STEP }, () => {
  beforeAll(async () => {
    await network.signal('west', 'SIGKILL');
    network.start('west');
    await network.untilWorking();
    await network.signal('south', 'SIGSTOP');
    await untilEastStandsInFor(['south']);
  }, STEP);
  afterAll(async () => {
    await network.signal('south', 'SIGCONT');
    await network.untilWorking();
  }, STEP);

  it('its doctor works through phr with her passphrase, but its patient waits', async () => {
    const signIn = [
      '--node',
      network.urlOf('east'),
      '--genesis',
      genesisFile(network.dataDir),
      '--members',
      'trust-node',
    ];
    const account = ['--account', 'sam', '--passphrase-file', join(network.scratch, 'passphrase')];
    const { out, err } = await phr([
      'search',
      'latex',
      '--patient',
      toHex(south.patient),
      ...signIn,
      ...account,
    ]);
    expect(out, err).toContain('Latex');
    expect(await outcomeOf(typed('pat', 'east'))).toBe(UNKNOWN);
  });

  it('a doctor who has replaced her keys gets the former ones too', async () => {
    const sara = await typed('sara', 'east');
    expect(sara.keys.former).toHaveLength(1);
    expect(await textsOf(sara.chart({ patient: south.patient }))).toEqual(['Latex']);
  });

  it('a search by name finds another member’s patient at the stand-in, and at no other member', async () => {
    const found = { found: [north.patient], unchecked: ['south'] };
    await expect
      .poll(() => searchOf(network.client('sam', 'east'), ILSE), { ...WAIT, interval: 5_000 })
      .toEqual(found);
    expect(await outcomeOf(searchOf(network.client('sam', 'west'), ILSE))).toBe('forbidden');
  });
});

describe('after overlapping outages', { timeout: STEP }, () => {
  const others = ['north', 'east', 'west'] as const;
  async function eastReplacesSouth(starting: readonly NodeName[]): Promise<void> {
    await network.signal('south', 'SIGKILL');
    for (const name of starting) network.start(name);
    await network.untilWorking(others);
    await untilEastStandsInFor(['south']);
  }
  afterEach(async () => {
    network.start('south');
    await network.untilWorking();
    await untilEastStandsInFor([]);
  }, STEP);

  it('a power cut at every member locks nobody out', async () => {
    await network.client('sam', 'west').account.addPassphrase(passphraseOf('sam at west'), LONG_RETRY);
    await Promise.all(others.map((name) => network.signal(name, 'SIGKILL')));
    await eastReplacesSouth(others);
    expect(await outcomeOf(typed('sam', 'east'))).toBe(OPENS);
    expect(await outcomeOf(typed('sam at west', 'west'))).toBe(OPENS);
  });

  it('the stand-in refuses a passphrase that was changed while it was down, and no other', async () => {
    await network.signal('east', 'SIGKILL');
    const sam = network.client('sam', 'south');
    await sam.account.changePassphrase({ name: 'sam', passphrase: `${PASSPHRASE} and more` }, LONG_RETRY);
    await eastReplacesSouth(['east']);
    expect(await outcomeOf(typed('sam', 'east'))).toBe(UNKNOWN);
    expect(await outcomeOf(typed('sara', 'east'))).toBe(OPENS);
  });

  it('a member that was down when the second factor was turned on accepts no passphrase alone', async () => {
    await network.client('sam', 'east').account.addPassphrase(passphraseOf('sam at east'), LONG_RETRY);
    expect(await outcomeOf(typed('sam at east', 'east'))).toBe(OPENS);
    await Promise.all([network.signal('east', 'SIGKILL'), network.signal('south', 'SIGKILL')]);
    network.configure('south', { staff: { secondFactor: true } });
    network.start('south');
    await network.untilWorking(['north', 'south', 'west']);
    await eastReplacesSouth(['east']);
    expect(await outcomeOf(typed('sam at east', 'east'))).toBe(REFUSED);
    expect(await outcomeOf(typed('sara', 'east'))).not.toBe(OPENS);
    network.configure('south', { staff: { secondFactor: false } });
  });
});

it(
  'a passphrase at home releases no keys that a patient has replaced elsewhere',
  { timeout: STEP },
  async () => {
    expect(await outcomeOf(typed('pat', 'south'))).toBe(OPENS);
    const replacement = { recoveryCode: newRecoveryCode(), credential: passphraseOf('pat again') };
    const { client: away } = await network
      .client('pat', 'west')
      .rotation.replaceKeys(replacement, LONG_RETRY);
    await expect.poll(() => outcomeOf(typed('pat', 'south')), { ...WAIT, interval: 3_000 }).toBe(UNKNOWN);
    expect(await outcomeOf(typed('pat again', 'west'))).toBe(OPENS);

    // Her own node gets her former keys from that member.
    const { former: _, ...keys } = away.keys;
    const node = { node: network.urlOf('south'), genesis: network.genesis, members: 'trust-node' };
    const home = await connect({ ...node, keys });
    await home.rotation.resume(LONG_RETRY);
    expect(home.keys.former).toHaveLength(1);
  },
);

describe('while a healthy node is cut off from its stand-in', { timeout: STEP }, () => {
  it('the stand-in opens to the same people, inside only, and the other members answer no search', async () => {
    network.lines.north.cutFrom(network.lines.east);
    await untilEastStandsInFor(['north']);
    guest = await typed('lena', 'east', proxied(HOSPITAL));
    expect(await outcomeOf(typed('lena', 'east', proxied(STRANGER)))).toBe(REFUSED);
    expect(await outcomeOf(typed('otto', 'east', proxied(HOSPITAL)))).toBe(UNKNOWN);
    expect((await searchOf(guest, ERNA)).unchecked).toEqual(['north', 'south', 'west']);
    await expect.poll(async () => (await network.status('north')).standIn?.fault, WAIT).toBe('silent');
  });

  it('a suspension at home reaches it through the other members', async () => {
    await network.administrators('north')[0].people.suspend(guest.keys.id, LONG_RETRY);
    await expect.poll(() => outcomeOf(guest.account.wraps()), WAIT).toBe('forbidden');
    network.lines.north.mend();
    await untilEastStandsInFor([]);
    await expect
      .poll(async () => (await network.status('north')).standIn, WAIT)
      .toEqual({
        name: 'east',
        url: 'https://east.example',
        staff: 4,
        ready: 0,
      });
  });
});
