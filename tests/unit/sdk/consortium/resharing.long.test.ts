import { beforeEach, describe, expect, it } from 'vitest';
import { derivePersonKeys, nobleBackend, type NodeKeys } from '#crypto';
import {
  readEmergency,
  readGrant,
  readRecoverySharing,
  readSharing,
  RECOVERY_WINDOW_MS,
  signKeyChange,
} from '#consensus/ledger';
import {
  keysUnderId,
  verifyEmergencyReceipt,
  verifyReceipt,
  type PhrClient,
  type SharedOpening,
} from '#client/sdk';
import type { EmergencyOpening } from '../../../../client/sdk/reading/emergency/compartment.ts';
import { admitFifthNode, FakeResharing, fifthNode, removeFirstNode } from '../support/membership-changes.ts';
import {
  failureCode,
  NOVEMBER,
  openClinic,
  resourceTexts,
  wearableReadings,
  type Clinic,
} from '../support/clinic.ts';

const HOUR_MS = 3_600_000;
const CARD = ['penicillin: anaphylaxis', 'blood group 0 negative'];
const encoder = new TextEncoder();
const note = (text: string) => ({
  resource: encoder.encode(JSON.stringify({ resourceType: 'Basic', text })),
  category: 'emergency',
  month: 'all',
  keywords: ['card'],
});

let clinic: Clinic;
let fifth: NodeKeys;
let resharing: FakeResharing;
/** Events to inject around the tested client's requests, each once and in this order. */
let moments: Moment[];

/** An event that runs before or after the next matching request. */
interface Moment {
  readonly when: 'before' | 'after';
  readonly path: string;
  readonly body?: string;
  run(): Promise<unknown>;
}

beforeEach(async () => {
  clinic = await openClinic();
  fifth = fifthNode(clinic);
  resharing = new FakeResharing(clinic.network);
  moments = [];
});

/** A client with the same keys, whose requests trigger `moments`. */
function watched(client: PhrClient, node: number): PhrClient {
  const wire = clinic.network.fetchOf(node);
  const fits = ({ path, body = '' }: Moment, url: string, sent: unknown): boolean =>
    url.endsWith(path) && (typeof sent === 'string' ? sent.includes(body) : body === '');
  const eventful: typeof fetch = async (input, init) => {
    const url = typeof input === 'string' ? input : '';
    const [moment] = moments;
    const isNow = moment !== undefined && fits(moment, url, init?.body);
    if (isNow) moments.shift();
    if (isNow && moment.when === 'before') await moment.run();
    const answer = await wire(input, init);
    if (isNow && moment.when === 'after') await moment.run();
    return answer;
  };
  return clinic.network.clientOver(client.keys, eventful, node);
}

const settle = async (): Promise<void> => {
  await resharing.settle();
  expect(resharing.refusals).toEqual([]);
};
const get = (key: Uint8Array): Uint8Array | undefined => clinic.network.state.get(key);

describe('opening an emergency during a re-sharing', () => {
  let bob: PhrClient;
  let emergency: Uint8Array;

  beforeEach(async () => {
    const { maria, network } = clinic;
    const patient = maria.keys.id;
    await maria.emergencies.optIn({ patient });
    await maria.records.upload({ patient, records: CARD.map(note) });
    bob = watched(clinic.bob, 1);
    ({ emergency } = await bob.emergencies.request({
      patient,
      reason: 'ETREAT' as const,
      text: 'found unconscious',
      lifetimeMs: 24 * HOUR_MS,
    }));
    await network.client(network.administrators[1]![0], { node: 1 }).emergencies.countersign(emergency);
  });

  /** The path of the request's block, which is fetched after the deposit's holders were read. */
  const provenAt = (): string => `/ledger/${readEmergency(get, emergency)!.height}`;
  const heldBy = () => readSharing(get, clinic.maria.keys.id)!;

  /**
   * Checks that every record opened, no node is blamed and every receipt verifies. Returns each receipt's
   * number of releases.
   */
  function checked({ records, receipts, liars }: EmergencyOpening): number[] {
    expect(resourceTexts(records)).toEqual(resourceTexts(CARD.map(note)));
    expect(liars).toEqual([]);
    expect(moments).toEqual([]);
    return receipts.map(
      (file) => verifyEmergencyReceipt(nobleBackend, clinic.network.genesisBytes, file).nodes.length,
    );
  }

  it('the client uses the new holders if they took over after the request', async () => {
    await admitFifthNode(clinic, fifth);
    await settle();
    expect(heldBy()).toMatchObject({ threshold: 4, epoch: 1 });
    expect(checked(await bob.emergencies.open(emergency))).toEqual([4, 4]);
  });

  it('the client asks the new holders if the deposit is re-shared after it looked up the holders', async () => {
    await admitFifthNode(clinic, fifth);
    moments = [{ when: 'before', path: '/releases', run: settle }];
    const opening = await bob.emergencies.open(emergency);
    expect(checked(opening)).toEqual([4, 4]);
    const shown = verifyEmergencyReceipt(nobleBackend, clinic.network.genesisBytes, opening.receipts[0]!);
    expect(shown.nodeNames.every((name) => !/^[0-9a-f]{64}$/.test(name))).toBe(true);
  });

  it('does not combine old and new shares if the deposit is re-shared between two answers', async () => {
    await admitFifthNode(clinic, fifth);
    const { network } = clinic;
    const late = new Set(network.nodes.slice(2));
    network.tampering = { isLate: (node, round) => round === 0 && late.has(node) };
    // Re-share after two of the three required answers have arrived, just before the other holders are asked.
    moments = [{ when: 'before', path: '/releases', body: 'without', run: settle }];
    expect(checked(await bob.emergencies.open(emergency))).toEqual([4, 4]);
  });

  it('gets the receipt for the index from the old holders, and the receipt for the records from the new holders', async () => {
    await admitFifthNode(clinic, fifth);
    moments = [{ when: 'before', path: '/releases', body: '"items":[{', run: settle }];
    expect(checked(await bob.emergencies.open(emergency))).toEqual([3, 4]);
  });

  it('succeeds if the deposit is re-shared while the emergency’s proof is fetched', async () => {
    await admitFifthNode(clinic, fifth);
    moments = [{ when: 'before', path: provenAt(), run: settle }];
    expect(checked(await bob.emergencies.open(emergency))).toEqual([4, 4]);
  });

  it('succeeds if the deposit is re-shared and the answering nodes are behind', async () => {
    await admitFifthNode(clinic, fifth);
    const { network } = clinic;
    const behind = network.view();
    moments = [
      { when: 'before', path: provenAt(), run: settle },
      { when: 'before', path: '/releases', run: async () => (network.tampering = { behind }) },
      { when: 'after', path: '/releases', run: async () => (network.tampering = {}) },
    ];
    expect(checked(await bob.emergencies.open(emergency))).toEqual([4, 4]);
  });

  it('succeeds when the holders change twice during one call', async () => {
    await admitFifthNode(clinic, fifth);
    moments = [
      { when: 'before', path: '/releases', run: settle },
      {
        when: 'before',
        path: '/releases',
        body: '"items":[{',
        run: async () => {
          await removeFirstNode(clinic);
          await settle();
        },
      },
    ];
    expect(checked(await bob.emergencies.open(emergency))).toEqual([4, 3]);
  });

  it('fails with an explanation if the patient replaces the deposit meanwhile', async () => {
    await admitFifthNode(clinic, fifth);
    const { maria } = clinic;
    moments = [
      {
        when: 'before',
        path: '/releases',
        run: async () => {
          await settle();
          await maria.emergencies.optIn({ patient: maria.keys.id });
        },
      },
    ];
    expect(await bob.emergencies.open(emergency).catch((error: unknown) => error)).toMatchObject({
      code: 'not-enough-conversions',
      facts: { codes: 'sharing-off', honest: 0 },
    });
  });

  it('opens nothing after the emergency has ended, whoever holds the deposit', async () => {
    await admitFifthNode(clinic, fifth);
    moments = [
      {
        when: 'before',
        path: '/releases',
        run: async () => {
          await settle();
          await clinic.bob.emergencies.end(emergency);
        },
      },
    ];
    expect(await bob.emergencies.open(emergency).catch((error: unknown) => error)).toMatchObject({
      code: 'not-enough-conversions',
      facts: { codes: 'emergency-over', honest: 0 },
    });
  });

  it('fails instead of hanging when too few of the new holders answer', async () => {
    await admitFifthNode(clinic, fifth);
    const { network } = clinic;
    const [first, second] = network.nodes;
    network.tampering = { isLate: (node) => node === first || node === second };
    moments = [{ when: 'before', path: '/releases', run: settle }];
    expect(await failureCode(bob.emergencies.open(emergency))).toBe('not-enough-conversions');
  });
});

describe('opening records under a grant during a re-sharing', () => {
  let bob: PhrClient;
  let grant: Uint8Array;

  beforeEach(async () => {
    const { maria, network } = clinic;
    const patient = maria.keys.id;
    await maria.records.upload({ patient, records: wearableReadings(2) });
    ({ grant } = await maria.sharing.grant({
      patient,
      delegate: clinic.bob.keys.id,
      categories: ['vital-signs'],
      months: [NOVEMBER],
      expiresAtMs: network.timeMs + 24 * HOUR_MS,
      purpose: 'TREAT',
    }));
    bob = watched(clinic.bob, 1);
    await admitFifthNode(clinic, fifth);
  });

  async function open(): Promise<SharedOpening> {
    const { hits } = await bob.sharing.search({ grant, keywords: '*' });
    expect(hits).toHaveLength(2);
    return await bob.sharing.openShared({ grant, hits });
  }

  /**
   * Returns the number of access lines in Maria's log and of proxies in the receipt, after checking that
   * nobody is accused.
   */
  async function checked({ records, receipts, liars }: SharedOpening): Promise<[number, number]> {
    const { maria, network } = clinic;
    expect(records).toHaveLength(2);
    expect([liars, bob.evidence, moments]).toEqual([[], [], []]);
    const [receipt] = receipts;
    const { proxies } = verifyReceipt(nobleBackend, network.genesisBytes, receipt!);
    const { lines } = await maria.audit.whoHasSeen(maria.keys.id);
    return [lines.filter(({ kind }) => kind === 'access.request').length, proxies.length];
  }

  const thresholdNow = (): number => readGrant(get, grant)!.threshold;

  it('repeats the access request if the holders changed before they were asked, giving two audit lines and one receipt', async () => {
    moments = [{ when: 'before', path: '/conversions', run: settle }];
    expect(await checked(await open())).toEqual([2, 4]);
  });

  it.each(['before', 'after'])(
    'repeats the access request, and accuses nobody, if the holders changed just %s it',
    async (when) => {
      const { hits } = await bob.sharing.search({ grant, keywords: '*' });
      moments = [{ when, path: '/transactions', run: settle }];
      expect(await checked(await bob.sharing.openShared({ grant, hits }))).toEqual([2, 4]);
    },
  );

  it('keeps the conversions if the holders change afterwards, with one audit line', async () => {
    const { hits } = await bob.sharing.search({ grant, keywords: '*' });
    const opening = await bob.sharing.openShared({ grant, hits });
    expect(await checked(opening)).toEqual([1, 3]);
    await settle();
    const [receipt] = opening.receipts;
    expect(() => verifyReceipt(nobleBackend, clinic.network.genesisBytes, receipt!)).not.toThrow();
  });

  it('repeats the access request if the holders changed between the conversions and the request’s proof', async () => {
    const { network } = clinic;
    const { hits } = await bob.sharing.search({ grant, keywords: '*' });
    // The receipt is built from the state after the change, while the proxies still answer from the state
    // before it.
    moments = [
      {
        when: 'after',
        path: '/transactions',
        run: async () => {
          moments = [
            {
              when: 'before',
              path: '/state',
              run: async () => {
                network.tampering = { behind: network.view() };
                await settle();
              },
            },
            { when: 'after', path: '/conversions', run: async () => (network.tampering = {}) },
          ];
        },
      },
    ];
    expect(await checked(await bob.sharing.openShared({ grant, hits }))).toEqual([2, 4]);
  });

  it('succeeds when the holders change twice during one call', async () => {
    moments = [
      { when: 'before', path: '/conversions', run: settle },
      {
        when: 'before',
        path: '/conversions',
        run: async () => {
          await removeFirstNode(clinic);
          await settle();
        },
      },
    ];
    expect(await checked(await open())).toEqual([3, 3]);
  });

  it('fails when too few of the new holders answer, and accuses no proxy', async () => {
    const { network } = clinic;
    const [first, second] = network.nodes;
    network.tampering = { isLate: (node) => node === first || node === second };
    moments = [{ when: 'before', path: '/conversions', run: settle }];
    expect(await failureCode(open())).toBe('not-enough-conversions');
    expect(thresholdNow()).toBe(4);
    expect([bob.evidence, resharing.refusals]).toEqual([[], []]);
  });
});

describe('account recovery during a re-sharing', () => {
  it('gets the root key from the new holders if they took over during the request', async () => {
    const { maria, network, administrators } = clinic;
    const { id } = maria.keys;
    await maria.recoveries.deposit({ passphrase: null });
    await admitFifthNode(clinic, fifth);
    const next = derivePersonKeys(network.backend, new Uint8Array(32).fill(77));
    const signature = signKeyChange(network.backend, maria.chainId, id, next.publicKeys, next.sign.secretKey);
    await administrators[0]!.recoveries.start({ person: id, keys: next.publicKeys, signature });
    network.timeMs += RECOVERY_WINDOW_MS;
    await administrators[1]!.recoveries.finish(id);
    const again = watched(network.client(keysUnderId(next, id)), 0);
    await again.signIn();
    expect(readRecoverySharing(get, id)!.threshold).toBe(3);
    moments = [{ when: 'before', path: '/releases', run: settle }];
    const { former, liars } = await again.recoveries.regain(null);
    expect([former.root, liars, moments]).toEqual([maria.keys.root, [], []]);
    expect(readRecoverySharing(get, id)!.threshold).toBe(4);
    // The call fails instead of hanging when too few answer.
    const [first, second] = network.nodes;
    network.tampering = { isLate: (node) => node === first || node === second };
    expect(await failureCode(again.recoveries.regain(null))).toBe('not-enough-conversions');
  });
});
