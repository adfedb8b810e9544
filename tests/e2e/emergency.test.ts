import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { decodeRecordHeader, fromBase64Url, nobleBackend, toBase64Url, toHex } from '#crypto';
import { nodesOf, readEmergency, readRecord, readSharing, stateKeys } from '#consensus/ledger';
import { ClientError, conversionsSchema, verifyEmergencyReceipt, type PhrClient } from '#client/sdk';
import { decodeReleaseAnswer } from '#node/api';
import { falseRelease } from '../unit/sdk/support/false-release.ts';
import { FourNodes, pollUntilDefined } from './support/four-nodes.ts';

const HOUR_MS = 3_600_000;
const CARD = ['penicillin: anaphylaxis', 'blood group 0 negative'];

let nodes: FourNodes;
let [maria, tom, bob, first]: PhrClient[] = [];
let failed = false;

const note = (text: string) => ({
  resource: new TextEncoder().encode(text),
  category: 'emergency',
  month: 'all',
  keywords: ['card'],
});
const textsOf = (list: readonly { resource: Uint8Array }[]): string[] =>
  list.map(({ resource }) => new TextDecoder().decode(resource)).toSorted();
const must = <T>(value: T | undefined): T => {
  if (value === undefined) throw new Error('absent');
  return value;
};

/** Returns the texts that Bob's attempt opens, or the reasons why it failed. */
async function attempt(client: PhrClient, emergency: Uint8Array): Promise<string[] | string> {
  try {
    return textsOf((await client.emergencies.open(emergency)).records);
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return String(error.facts['codes'] ?? error.api?.code ?? error.code);
  }
}

async function requested(lifetimeMs = HOUR_MS): Promise<Uint8Array> {
  const request = {
    patient: must(maria).keys.id,
    reason: 'ETREAT',
    text: 'unconscious',
    lifetimeMs,
  } as const;
  return (await must(bob).emergencies.request(request)).emergency;
}

beforeAll(async () => {
  nodes = await FourNodes.open('emergency', 28_000);
  maria = await nodes.admit('maria', 'patient', 'north');
  tom = await nodes.admit('tom', 'patient', 'west');
  bob = await nodes.admit('bob', 'doctor', 'east');
  [first] = nodes.administrators('east');
  for (const patient of [maria, tom]) {
    await patient.emergencies.optIn({ patient: patient.keys.id });
    const card = patient === maria ? CARD : ['tom’s'];
    await patient.records.upload({ patient: patient.keys.id, records: card.map(note) });
  }
});

afterAll(async () => {
  await nodes.close(failed);
});

describe('emergency access on four nodes', () => {
  let emergency: Uint8Array;

  it('no node releases a share until the request is countersigned', async () => {
    failed = true;
    emergency = await requested();
    expect(await attempt(must(bob), emergency)).toBe('no-access');
    const json = { ground: 'emergency', id: toHex(emergency), items: [] };
    const { answers, refusals } = await askReleases(must(bob), json);
    expect(answers).toEqual([]);
    expect(new Set(refusals.map(({ code }) => code))).toEqual(new Set(['not-countersigned']));
    expect(refusals).toHaveLength(4);
  });

  it('the doctor opens the emergency records and gets receipts, and the institutions never see the plaintext', async () => {
    await must(first).emergencies.countersign(emergency);
    const { records, receipts } = await must(bob).emergencies.open(emergency);
    expect(textsOf(records)).toEqual(CARD.toSorted());
    for (const receipt of receipts) {
      const shown = verifyEmergencyReceipt(nobleBackend, nodes.genesisBytes, receipt);
      expect(shown.nodes.length).toBeGreaterThanOrEqual(3);
      expect(shown).toMatchObject({ emergency, patient: must(maria).keys.id });
    }
  });

  it('a single institution cannot open the records, because it holds only one of the three required shares', async () => {
    const sharing = must(await must(maria).emergencies.deposit(must(maria).keys.id));
    expect(sharing.threshold).toBe(3);
    const others = nodes.genesis.institutions.map(({ id }) => toHex(id));
    const own = toHex(nodes.keysOf('east').id);
    const without = others.filter((id) => id !== own);
    const json = { ground: 'emergency', id: toHex(emergency), items: [], without };
    const { answers } = await askReleases(must(bob), json);
    expect(answers).toHaveLength(1);
    // Without the doctor's keys, a single institution gets only encrypted boxes that it cannot open.
    expect(await attempt(must(first), emergency)).toBe('not-found');
  });

  it('the client identifies a node that signs a false share, and opens the records without that node', async () => {
    const { records, liars } = await lying('south').emergencies.open(emergency);
    expect(textsOf(records)).toEqual(CARD.toSorted());
    expect(liars.map(({ node }) => toHex(node))).toEqual([toHex(nodes.keysOf('south').id)]);
  });

  it("emergency access to one patient does not open another patient's records", async () => {
    const { hits } = await must(tom).records.search({
      patient: must(tom).keys.id,
      categories: ['emergency'],
      months: ['all'],
      keywords: '*',
    });
    const items = [{ record: toHex(must(hits[0]).recordId), slot: 0 }];
    const { answers, refusals } = await askReleases(must(bob), {
      ground: 'emergency',
      id: toHex(emergency),
      items,
    });
    expect(answers).toEqual([]);
    expect(new Set(refusals.map(({ code }) => code))).toEqual(new Set(['other-patient']));
  });

  it('access works with one of four nodes down, fails with two down, and works again when they return', async () => {
    await nodes.stop('west');
    expect(await attempt(must(bob), emergency)).toEqual(CARD.toSorted());
    await nodes.stop('south');
    expect(await attempt(must(bob), emergency)).not.toEqual(CARD.toSorted());
    await Promise.all([nodes.start('south'), nodes.start('west')]);
    const again = pollUntilDefined(async () => {
      const came = await attempt(must(bob), emergency);
      return typeof came === 'string' ? undefined : came;
    }, 'opens with all back');
    expect(await again).toEqual(CARD.toSorted());
    // West still reports its earlier refusals to the patient, but not to uninvolved people.
    const refusalsFor = async (person: PhrClient) =>
      (await nodes.client(person.keys, 'west').audit.refusals()).map(
        ({ code, access }) => `${code} ${access}`,
      );
    expect(await refusalsFor(must(maria))).toContain(`not-countersigned ${toHex(emergency)}`);
    expect(await refusalsFor(must(tom))).toEqual([]);
  });

  it('no node releases a share after the access has expired by block time', async () => {
    expect((await must(maria).emergencies.notices()).map(({ emergency: { phase } }) => phase)).toEqual([
      'open',
    ]);
    nodes.pass(HOUR_MS);
    // No transaction is needed to advance the ledger's time, because nodes create a block when the latest one
    // is old.
    await pollUntilDefined(
      async () => (await attempt(must(bob), emergency)) === 'emergency-over' || undefined,
      'over',
    );
    const [north] = nodes.administrators('north');
    expect((await north.emergencies.notices())[0]).toMatchObject({ duty: 'review' });
    await north.emergencies.review(emergency, 'justified');
    failed = false;
  });

  it('access ends when the patient opts out, and opting in again does not restore it', async () => {
    failed = true;
    const [bobs, patient] = [must(bob), must(maria).keys.id];
    const id = await requested();
    await must(first).emergencies.countersign(id);
    expect(await attempt(bobs, id)).toEqual(CARD.toSorted());
    await must(maria).emergencies.unshare(patient);
    expect(await attempt(bobs, id)).toBe('sharing-off');
    await must(maria).emergencies.optIn({ patient });
    expect(await attempt(bobs, id)).toBe('sharing-off');
    await bobs.emergencies.end(id);
    const next = await requested();
    await must(first).emergencies.countersign(next);
    expect(await attempt(bobs, next)).toEqual(CARD.toSorted());
    failed = false;
  });
});

const askReleases = async (client: PhrClient, json: object) =>
  await nodes.askReleases(client.keys, 'east', json);

/**
 * A client for Bob in which one node's response is replaced with a false but properly signed and encrypted
 * one.
 */
function lying(name: 'south'): PhrClient {
  const liar = nodes.keysOf(name);
  const [doctor, issuer] = [must(bob), must(maria)];
  const forge = async (text: string): Promise<string> => {
    const honest = fromBase64Url(text);
    const { node, id, index, items } = decodeReleaseAnswer(honest);
    if (toHex(node) !== toHex(liar.id)) return text;
    const proven = await doctor.read([
      stateKeys.emergency(id),
      stateKeys.sharing(issuer.keys.id),
      ...items.map(({ record }) => stateKeys.record(record)),
    ]);
    const sharing = must(readSharing(proven.get, issuer.keys.id));
    const { boxes } = must(sharing.shares.find((share) => toHex(share.node) === toHex(node)));
    const capsules = await Promise.all(
      items.map(async ({ record, slot }) => {
        const { header } = must(readRecord(proven.get, record));
        const { slots } = decodeRecordHeader(await doctor.get(header));
        return { E: must(slots[slot]).E, recordId: record, slot };
      }),
    );
    const answer = falseRelease(nodes.backend, {
      honest,
      node: liar,
      index,
      issuer: issuer.keys,
      doctor: doctor.keys,
      chainId: doctor.chainId,
      emergency: must(readEmergency(proven.get, id)),
      sharing,
      partBox: await doctor.get(must(boxes[0])),
      sealed: await doctor.get(sharing.sealed),
      capsules,
      about: 'scalar',
    });
    return toBase64Url(answer);
  };
  expect(nodesOf(nodes.genesis)).toHaveLength(4);
  const wire: typeof fetch = async (input, init) => {
    const response = await fetch(input, init);
    if (!String(input instanceof Request ? input.url : input).endsWith('/releases') || !response.ok)
      return response;
    const { answers, refusals } = conversionsSchema.parse(await response.json());
    const forged = await Promise.all(answers.map(forge));
    // Put the forged response first. Otherwise the client would reach the threshold with honest responses and
    // never check it.
    const isLie = (text: string, i: number): boolean => text !== answers[i];
    const ordered = [...forged.filter(isLie), ...forged.filter((text, i) => !isLie(text, i))];
    return Response.json({ answers: ordered, refusals });
  };
  return nodes.client(doctor.keys, 'east', { fetch: wire });
}
