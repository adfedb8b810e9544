import { setImmediate } from 'node:timers/promises';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { MINUTE_MS } from '#base';
import { quorum } from '#consensus';
import { encode, sha256, toHex, utf8 } from '#crypto';
import { parseConfig } from '#node/config';
import { diagnoseOwnStandIn } from '../../../../cli/commands/doctor/stand-in.ts';
import { describeGuests } from '../../../../node/monitoring/stand-in-advice.ts';
import { STAND_IN_PROTOCOL } from '../../../../node/network/stand-in-messages.ts';
import { isAway, isCutOffFromQuorum } from '../../../../node/network/stand-in.ts';
import { StandInMembers } from './stand-in-members.ts';

const idOf = (text: string) => sha256(utf8(text));
const [ADA, BEA, LOOKUP] = [idOf('ada'), idOf('bea'), idOf('lookup')];
const WRAP = { kind: 'passphrase', lookup: LOOKUP, box: new Uint8Array(300) } as const;
const GUEST = { person: ADA, key: idOf('key'), login: null, untilMs: 2e12, wraps: [WRAP] };
const LIST = {
  url: 'https://north.example',
  secondFactor: false,
  logSignIns: false,
  networks: null,
  guests: [GUEST],
};
const PAGES = { url: 'https://east.example', knowsAddresses: true, trustsNetworks: true };

let members: StandInMembers;
let north: ReturnType<StandInMembers['start']>;
let east: typeof north;

function startNorth(standIn: string | undefined, list: object = {}): void {
  north = members.start('north', standIn === undefined ? {} : { standIn });
  north.standInFeed.serve({
    prepare: () => Promise.resolve({ list: { ...LIST, ...list }, staff: 3, ready: 1, unrenewed: 1 }),
    isOwnStaff: (person) => [ADA, BEA].some((own) => toHex(own) === toHex(person)),
  });
}

function startEast(standsInFor = ['north'], pages: object = {}): void {
  east = members.start('east', { standsInFor });
  east.standIn.serve(() => ({ ...PAGES, ...pages }));
  east.standIn.start();
}

async function standInOfNorth() {
  await north.standInFeed.check();
  return north.standInFeed.statusAt(members.statusAt('north')).standIn!;
}

function opensWhileNorthIsAway(): boolean {
  members.away.add('north');
  const found = east.standIn.find(LOOKUP);
  members.away.delete('north');
  return found !== undefined;
}

beforeEach(() => {
  members = new StandInMembers(['north', 'east', 'south', 'west'].map(idOf));
  startNorth('east');
  startEast();
});

describe('a stand-in', () => {
  it('is reported to refuse passphrases if its home allows them from no network', async () => {
    startNorth('east', { networks: [] });
    expect(await standInOfNorth()).toMatchObject({ refusesPassphrases: true });
  });

  it('finds a wrap only while its home is away, also after a restart', async () => {
    expect(await standInOfNorth()).toEqual({ name: 'east', url: PAGES.url, staff: 3, ready: 1 });
    expect(east.standIn.find(LOOKUP)).toBeUndefined();
    startEast();
    expect(opensWhileNorthIsAway()).toBe(true);
    expect(east.standIn.statusAt(members.statusAt('east')).standsInFor).toEqual([
      { member: toHex(idOf('north')), name: 'north', url: LIST.url, isActive: false, hasPassphrases: true },
    ]);
  });

  it.each([
    ['a valid passphrase', [GUEST], 'its staff can sign in here'],
    ['only a lapsed one', [{ ...GUEST, untilMs: 1 }], 'need their recovery codes'],
    ['none', [{ ...GUEST, wraps: [{ ...WRAP, kind: 'recovery-code' }] }], 'need their recovery codes'],
  ])('says who can sign in if the list of an absent member has %s', async (_, guests, text) => {
    startNorth('east', { guests });
    await standInOfNorth();
    members.away.add('north');
    const { standsInFor = [] } = east.standIn.statusAt(members.statusAt('east'));
    expect(standsInFor.map(describeGuests)).toEqual([expect.stringContaining(text)]);
  });

  it.each([
    ['stopped', { connected: false }, true],
    ['hung', { silence: 'unresponsive' }, true],
    ['rebuilding its ledger', { height: 3_000 }, true],
    ['a little behind', { height: 4_900 }, false],
    ['serving without votes', { silence: 'lost-votes' }, false],
  ] as const)('and a member that is %s: %o, away: %s', (_, seen, expected) => {
    const member = { id: toHex(ADA), name: 'north', self: false, connected: true, height: 5_000, ...seen };
    expect(isAway({ height: 5_000, validators: [member] }, ADA)).toBe(expected);
  });

  it.each([
    [4, 2, { connected: false }, false],
    [4, 3, { connected: false }, true],
    [4, 3, { silence: 'unresponsive' }, true],
    [7, 4, { connected: false }, false],
    [7, 5, { connected: false }, true],
  ] as const)(
    'among %i members, of which %i are %o, may miss a suspension: %s',
    (size, away, seen, expected) => {
      const validators = Array.from({ length: size }, (_, i) => ({
        id: toHex(idOf(`${i}`)),
        name: `${i}`,
        self: i === size - 1,
        connected: true,
        height: 1,
        ...(i < away && seen),
      }));
      expect(isCutOffFromQuorum({ height: 1, quorum: quorum(size), validators })).toBe(expected);
    },
  );

  it('is sent no wrap without its consent, and a list only once', async () => {
    startEast([]);
    expect(await standInOfNorth()).toMatchObject({ fault: 'no-consent', ready: 0 });
    const lists = () => members.sent.filter((bytes) => bytes > WRAP.box.length).length;
    expect(lists()).toBe(0);
    startEast([toHex(idOf('north'))]);
    for (const _ of [1, 2]) expect((await standInOfNorth()).fault).toBeUndefined();
    expect(lists()).toBe(1);
  });

  it.each([
    ['its consent ends', () => startEast([])],
    ['another is named', () => startNorth('south')],
    ['none is named', () => startNorth(undefined)],
    ['the home leaves the network', () => void (members.list = members.list.slice(1))],
  ])('forgets the list when %s', async (_, change) => {
    await standInOfNorth();
    change();
    await north.staffPolicies.exchange();
    expect(opensWhileNorthIsAway()).toBe(false);
    members.clock.advance(MINUTE_MS);
    expect(members.rowsOf('east', 'guest-lists')).toBe(0);
  });

  it('takes no list from a member that has not named it, or to which it has not consented', async () => {
    for (const [standsInFor, standIn] of [
      [['south'], 'west'],
      [['north'], 'east'],
    ] as const) {
      startEast([...standsInFor]);
      await members.start('south', { standIn }).staffPolicies.exchange();
      await members.request(
        'south',
        idOf('east'),
        STAND_IN_PROTOCOL,
        encode({ list: encode(LIST), logged: [] }),
      );
      expect(members.rowsOf('east', 'guest-lists')).toBe(0);
    }
  });

  it.each([
    ['an address that is not an origin', { url: 'javascript:void(0)' }],
    ['an address without TLS', { url: 'http://north.example' }],
    ['a network that is none', { networks: ['everywhere'] }],
    ['too many guests', { guests: Array.from({ length: 10_001 }, () => ({ ...GUEST, wraps: [] })) }],
    ['too many wraps', { guests: [{ ...GUEST, wraps: Array.from({ length: 49 }, () => WRAP) }] }],
    ['a large box', { guests: [{ ...GUEST, wraps: [{ ...WRAP, box: new Uint8Array(2_049) }] }] }],
  ])('refuses a list with %s', async (_, list) => {
    startNorth('east', list);
    expect((await standInOfNorth()).fault).toBe('failed');
    expect(members.rowsOf('east', 'guest-lists')).toBe(0);
  });

  it('applies a withdrawal that a full disk keeps it from storing, and is not ready', async () => {
    await standInOfNorth();
    members.fullDisks.add('east');
    startNorth('east', { guests: [] });
    expect((await standInOfNorth()).fault).toBe('not-stored');
    expect(opensWhileNorthIsAway()).toBe(false);
  });

  it('keeps its list while its home may lack accounts', async () => {
    await standInOfNorth();
    north.standInFeed.serve({ prepare: () => Promise.resolve(undefined), isOwnStaff: () => true });
    expect((await standInOfNorth()).fault).toBe('starting');
    expect(opensWhileNorthIsAway()).toBe(true);
  });

  it('keeps the visits that its home stopped too early to log', async () => {
    await standInOfNorth();
    east.standIn.record(idOf('north'), { event: 'second-factor-waived', person: ADA, ip: '192.0.2.1' });
    const prepare = async () => {
      north.standInFeed.serve(undefined);
      return { list: LIST, staff: 1, ready: 1, unrenewed: 0 };
    };
    north.standInFeed.serve({ prepare, isOwnStaff: () => true });
    expect((await standInOfNorth()).fault).toBe('starting');
    expect(members.rowsOf('east', 'guest-visits')).toBe(1);
  });

  it('is never the home itself, and never hardens a wrap that it gets', async () => {
    expect(north.standInFeed.evaluators()).toEqual(['south', 'west'].map(idOf));
    startNorth('north');
    expect([(await standInOfNorth()).fault, north.standInFeed.evaluators()]).toEqual(['not-a-member', []]);
  });

  it('applies a policy that a full disk keeps it from storing, but hides no other failure', async () => {
    members.fullDisks.add('east');
    const answerTo = (name: string) =>
      members.start(name, { secondFactor: true }).staffPolicies.exchangeWith(idOf('east'));
    expect(await answerTo('south')).toBe('applies');
    expect(east.staffPolicies.of(idOf('south'))).toEqual({ secondFactor: true });
    members.fullDisks.has = (name) => {
      if (name === 'east') throw new TypeError('a bug');
      return false;
    };
    expect(await answerTo('west')).toBe('silent');
  });

  it('tolerates a full disk when it records a visit, but no other failure', async () => {
    startNorth('east', { logSignIns: true });
    await standInOfNorth();
    const record = () =>
      east.standIn.record(idOf('north'), { event: 'unlocked', person: ADA, ip: '192.0.2.1' });
    members.fullDisks.add('east');
    expect(record).not.toThrow();
    members.fullDisks.has = () => {
      throw new TypeError('a bug');
    };
    expect(record).toThrow('a bug');
  });

  it('vouches for a guest only under her listed login, and until her entry lapses', async () => {
    await standInOfNorth();
    const isVouchedFor = (id: Uint8Array, login?: string) =>
      east.standIn.isVouchedFor({ id, home: idOf('north'), login });
    expect([isVouchedFor(ADA), isVouchedFor(BEA), isVouchedFor(ADA, 'other')]).toEqual([true, false, false]);
    startNorth('east', { guests: [{ ...GUEST, untilMs: 1 }] });
    await standInOfNorth();
    expect(isVouchedFor(ADA)).toBe(false);
  });

  it('stands in only for a member that has named it and sent its list', async () => {
    await standInOfNorth();
    expect(['north', 'south'].filter((name) => east.standIn.isStandInOf(idOf(name)))).toEqual(['north']);
  });

  it('may search for the staff of a member that named it, while that member is away', async () => {
    const south = members.start('south');
    await north.staffPolicies.exchange();
    const askers = () =>
      ['east', 'west'].filter((name) => south.standIn.mayAskFor(idOf(name), idOf('north')));
    expect(askers()).toEqual([]);
    members.away.add('north');
    expect(askers()).toEqual(['east']);
  });

  it('hands over every waiver once, after its restart, and lets nobody crowd out another’s', async () => {
    await standInOfNorth();
    const waive = (person: Uint8Array) =>
      east.standIn.record(idOf('north'), { event: 'second-factor-waived', person, ip: '198.51.100.7' });
    for (let i = 0; i <= 2_000; i += 1) waive(ADA);
    for (const person of [BEA, idOf('a stranger to north')]) waive(person);
    startEast();
    for (const _ of [1, 2]) await standInOfNorth();
    const lines = north.logger.lines.filter(({ event }) => event === 'second-factor-waived');
    expect(lines).toHaveLength(2_001);
    expect(lines.at(-1)?.facts).toMatchObject({ staff: toHex(BEA), ip: '198.51.100.7', standIn: 'east' });
    expect(members.rowsOf('east', 'guest-visits')).toBe(0);
  });
});

describe('phr doctor', () => {
  const findings = async (staff?: object, outageHours = 72) =>
    diagnoseOwnStandIn(
      { standIn: 'east', staff, openid: outageHours > 0 ? { outageHours } : undefined } as never,
      {
        secondFactor: staff === undefined ? 'off' : 'required',
        members: [],
        standIn: { ...(await standInOfNorth()), ...(await north.standInFeed.check()) },
      } as never,
    ).map(({ state, text }) => `${state}: ${text}`);

  it('says for how many staff the stand-in is ready, and what limits it', async () => {
    expect(await findings({ secondFactor: true })).toEqual([
      'ok: east is ready at https://east.example, for the passphrases of 1 of 3 staff',
      'warning: passphrases that east cannot be given yet: 1',
      expect.stringContaining('no passphrase without staff.standInNetworks'),
    ]);
  });

  it('does not advise staff.standInNetworks without a provider, because the node would refuse to start', async () => {
    expect((await findings({ secondFactor: true }, 0)).join()).not.toContain('standInNetworks');
  });

  it.each([
    ['failed: east is refused: in a network of two', () => void (members.list = members.list.slice(0, 2))],
    ['failed: central is refused: it is not the name', () => startNorth('central')],
    ['failed: east is refused: it is not the name', () => void (members.list[2]!.name = 'east')],
    ['warning: south does not answer', () => startNorth('south')],
    ['failed: east does not serve its pages', () => east.standIn.serve(undefined)],
    [
      'failed: east serves its pages only on its own machine',
      () => startEast(['north'], { url: 'http://east.localhost:7411' }),
    ],
    ['warning: east does not answer', () => void members.away.add('east')],
    [
      'failed: east cannot tell where a request comes from',
      () => {
        startNorth('east', { networks: ['198.51.100.7'] });
        startEast(['north'], { knowsAddresses: false });
      },
    ],
  ])('%s', async (text, change) => {
    change();
    expect(await findings()).toEqual([expect.stringContaining(text)]);
  });
});

describe('a configuration', () => {
  const openid = { issuer: 'https://id.example', clientId: 'pages', clientSecretFile: 'secret', name: 'ID' };
  const inside = ['198.51.100.0/24'];
  const parse = (more: object) => () =>
    parseConfig({ name: 'north', listen: ['/ip4/127.0.0.1/tcp/7400'], api: { port: 7401 }, ...more }, '/');

  it.each([
    ['standIn: must name another', { standIn: 'north' }],
    ['standsInFor: must name other', { standsInFor: ['north'] }],
    ['standInNetworks: needs standIn', { staff: { standInNetworks: inside } }],
    [
      'standInNetworks: needs openid',
      { standIn: 'east', staff: { secondFactor: true, standInNetworks: inside } },
    ],
    [
      'outageNetworks: needs openid',
      { openid: { ...openid, outageHours: 0 }, staff: { outageNetworks: inside } },
    ],
    ['not all addresses', { openid, staff: { outageNetworks: ['0.0.0.0/0'] } }],
    [
      'needs api.publicOrigin',
      { openid, api: { port: 7401, behindProxy: true }, staff: { outageNetworks: inside } },
    ],
    ['every waiver is logged', { standsInFor: ['east'], logLevel: 'error' }],
  ])('is refused with "%s"', (reason, settings) => {
    expect(parse(settings)).toThrow(reason);
  });

  it('may have all the settings together', () => {
    const staff = { secondFactor: true, outageNetworks: inside, standInNetworks: inside };
    expect(parse({ openid, staff, standIn: 'east', standsInFor: ['east'] })).not.toThrow();
  });
});

describe('a member that was down', () => {
  const newsAtEast = () => east.staffRelay.about(idOf('north'));
  beforeEach(async () => {
    members.start('south');
    await north.staffPolicies.exchange();
    await north.standInFeed.check();
    members.away.add('east');
  });
  const swapOutages = (): void => {
    members.away.clear();
    members.away.add('north');
    members.start('south');
    startEast();
  };

  it.each([
    ['nothing has changed', () => north.standInFeed.check(), false],
    ['it was removed just before the failure', () => north.standInFeed.withdraw([WRAP.box]), true],
    [
      'it was removed before the first list after a restart',
      () => (startNorth('east'), north.standInFeed.withdraw([WRAP.box])),
      true,
    ],
    [
      'it was removed before a restart, and another one after it',
      async () => {
        await north.standInFeed.withdraw([WRAP.box]);
        startNorth('east');
        await north.standInFeed.withdraw([Uint8Array.of(1)]);
      },
      true,
    ],
    [
      'it left the list after a restart',
      () => (startNorth('east', { guests: [] }), north.standInFeed.check()),
      true,
    ],
  ])('learns from the others whether a passphrase is withdrawn, if %s', async (_, change, isWithdrawn) => {
    await change();
    swapOutages();
    const news = await newsAtEast();
    expect([news.secondFactor, news.isWithdrawn(WRAP.box)]).toEqual([false, isWithdrawn]);
  });

  it('learns of the later of two removals, although the first request was slow', async () => {
    const request = members.request.bind(members);
    const slow = vi.spyOn(members, 'request').mockImplementationOnce(async (...call) => {
      await setImmediate();
      return await request(...call);
    });
    await Promise.all([Uint8Array.of(1), WRAP.box].map((box) => north.standInFeed.withdraw([box])));
    slow.mockRestore();
    swapOutages();
    expect((await newsAtEast()).isWithdrawn(WRAP.box)).toBe(true);
  });

  it('learns of a second factor from the others', async () => {
    await members.start('north', { standIn: 'east', secondFactor: true }).staffPolicies.exchange();
    swapOutages();
    expect(await newsAtEast()).toMatchObject({ secondFactor: true });
  });

  it('knows no policy if nobody in reach has heard one', async () => {
    for (const name of ['north', 'south']) members.away.add(name);
    expect(await members.start('west').staffRelay.about(idOf('north'))).toMatchObject({
      secondFactor: undefined,
    });
  });
});
