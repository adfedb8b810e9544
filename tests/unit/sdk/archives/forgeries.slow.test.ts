/** What an archive and a lead make of copies and proposals that no honest program sends. */
import { describe, expect, it } from 'vitest';
import { concatBytes, decodeRecordHeader, encode, fromBase64Url, linkOf, openSlot, toHex } from '#crypto';
import { readTeamKey } from '#consensus/ledger';
import { ClientError, decodeWaitingCopies, readRecipient } from '#node/api';
import { Keyrings } from '../../../../client/sdk/keys/keyring/keyring.ts';
import { Connection } from '../../../../client/sdk/network/connection.ts';
import { environments } from '../../../../client/sdk/network/environment.ts';
import { openCopyBox, sendCopy } from '../../../../client/sdk/teamwork/archives/copy-box.ts';
import { nameArchive, openHospital } from '../support/archive.ts';
import { fetchUrl } from '../support/fake-responses.ts';
import { approvePending, createTeam, DAY_MS, wait } from '../support/region.ts';

// The team is its own archive. It has written one entry, and the network has been restarted since.
const { network, administrators, gp, practice, join, fresh, admit } = await openHospital();
const [lead, doctor] = [await join('doctor'), await join('doctor')];
const team = await createTeam(network, 'Ward', 1, [lead, doctor]);
await nameArchive(network, team, team, lead);
const { patient, write } = await admit({ team });
await write(doctor, 'ours');
const restore = network.backUp();
await write(gp, 'abandoned');
const [[anchored], [lost]] = await Promise.all(
  ['allergy', 'condition'].map(async (category) => {
    const { hits } = await gp.records.search({ patient, categories: [category], keywords: '*' });
    return hits.filter(({ writer }) => toHex(writer) === toHex(gp.keys.id));
  }),
);
const keyrings = new Keyrings(new Connection(environments.get(gp)));
await keyrings.load(patient, {});
const lostHeader = network.blocks.get(String(lost.header));
const decoded = decodeRecordHeader(lostHeader);
const compartment = keyrings.compartment(patient, lost.compartment);
/** The copy that the practice's doctor could make of her entry that the restart abandoned. */
const ABANDONED_ELSEWHERE = {
  keys: gp.keys,
  record: {
    id: lost.recordId,
    header: lost.header,
    secret: openSlot(network.backend, decoded, { kind: 'owner', compartment }).sigma,
  },
  blocks: [lostHeader, network.blocks.get(String(decoded.bodyCid))],
  timeMs: 1,
};
restore();
wait(network, DAY_MS);

const get = (key) => network.state.get(key);
const OTHER_ID = new Uint8Array(32).fill(1);
const intercepted = ({ keys }, path, answer) =>
  network.clientOver(
    keys,
    (url, init) => {
      const send = () => network.fetchOf(1)(url, init);
      return fetchUrl(url).endsWith(path) ? answer(send) : send();
    },
    1,
  );

const connection = new Connection(environments.get(fresh(lead)));
const read = { method: 'POST', path: '/copies/read', json: { archive: toHex(team), collected: [] } };
const [sound] = decodeWaitingCopies(await connection.api.bytes(read, 1e6, {}));
const key = await new Keyrings(connection).unlocker.teamKeys.open(team, sound.keyNumber, {});
const signKeys = [doctor.keys.sign.publicKey];
const contents = openCopyBox(connection, sound, { archive: team, recipient: key.keys, signKeys });

/** The sound copy, sealed again with changes. */
async function forge({
  record = {},
  keys = doctor.keys,
  seal,
  timeMs = network.timeMs,
  blocks = sound.blocks,
  ...others
}) {
  let box;
  const api = { bytes: ({ json }) => void (box = fromBase64Url(json.box)) };
  await sendCopy(
    { api, backend: network.backend, chainId: network.chainId, keys },
    { ...readRecipient(get, team, lead.nodeId), ...(seal && { seal }) },
    { ...contents, records: [{ ...contents.records[0], ...record }], ...others },
    {},
  );
  return { ...sound, sender: keys.id, timeMs, box, blocks };
}

/** Collects from a node that sends these pages. */
async function collect(...pages) {
  const client = intercepted(lead, '/copies/read', async () => new Response(encode(pages.shift() ?? [])));
  const saved = [];
  const left = await client.archives.collect(team, async (records) => void saved.push(...records));
  return { ...left, saved: saved.length };
}

describe('collecting', () => {
  const NOTHING = { saved: 0, unopened: 0, waiting: 0 };
  const foreign = { id: anchored.recordId, header: anchored.header, secret: null };
  const abandoned = { id: OTHER_ID, secret: null };

  it.each([
    ['is sound', {}, { saved: 1 }],
    ['somebody else has signed', { keys: { ...lead.keys, id: doctor.keys.id } }, { unopened: 1 }],
    ['is sealed to another key', { seal: readRecipient(get, practice, gp.nodeId).seal }, { unopened: 1 }],
    ['names another patient', { patient: OTHER_ID, record: { secret: null } }, { unopened: 1 }],
    ['has another institution’s record', { record: foreign }, { unopened: 1 }],
    ['has another secret', { record: { secret: OTHER_ID } }, { unopened: 1 }],
    ['has a header that was not anchored', { record: { header: linkOf('dag-cbor', encode(0)) } }, {}],
    ['has a record that is not anchored yet', { record: { id: OTHER_ID } }, { waiting: 1 }],
    ['passes a record off as an abandoned one', { record: { id: OTHER_ID }, timeMs: 1 }, { unopened: 1 }],
    ['has another institution’s abandoned record', ABANDONED_ELSEWHERE, { unopened: 1 }],
    ['has an abandoned record without its secret', { record: abandoned, timeMs: 1 }, {}],
  ])('a copy that %s', async (_, change, outcome) => {
    expect(await collect([await forge(change)])).toEqual({ ...NOTHING, ...outcome });
  });

  it.each([
    ['copies', ['no list']],
    ['order of the copies', [[sound], [sound]]],
  ])('refuses an answer with malformed %s', async (what, pages) => {
    await expect(collect(...pages)).rejects.toMatchObject({ code: 'answer-malformed', facts: { what } });
  });

  it('discards no copy while the archive’s key is unavailable', async () => {
    const links = readTeamKey(get, team, sound.keyNumber).boxes.map(({ box }) => String(box));
    const stored = links.map((link) => [link, network.blocks.get(link)]);
    for (const link of links) network.blocks.delete(link);
    const collecting = fresh(lead).archives.collect(team, async () => {}, { discardUnopened: true });
    await expect(collecting).rejects.toMatchObject({ api: { code: 'block-unavailable' } });
    for (const [link, block] of stored) network.blocks.set(link, block);
    expect(
      await fresh(lead).archives.collect(team, async (records) => expect(records).toHaveLength(1)),
    ).toEqual({ unopened: 0, waiting: 0 });
    expect(network.copies.rows.size).toBe(0);
  });
});

it('a fill skips a record whose body is lost, but fails if the node only refuses to send it', async () => {
  const [{ id, header }] = contents.records;
  const body = String(decodeRecordHeader(network.blocks.get(String(header))).bodyCid);
  const fill = (client) => client.archives.fill(patient, team, { records: [id] });
  const refusing = network.clientOver(
    lead.keys,
    async (url, init) =>
      [fetchUrl(url), init?.body].some((text) => typeof text === 'string' && text.includes(body))
        ? new Response('', { status: 400 })
        : await network.fetchOf(1)(url, init),
    1,
  );
  await expect(fill(refusing)).rejects.toBeInstanceOf(ClientError);
  const block = network.blocks.get(body);
  network.blocks.delete(body);
  expect(await fill(fresh(lead))).toEqual({ sent: 0, left: 1 });
  network.blocks.set(body, block);
});

it('tells a member who is no lead so, also once a lead has agreed', async () => {
  await fresh(lead).archives.agree(team, team);
  await expect(fresh(doctor).archives.agree(team, team)).rejects.toMatchObject({ reason: 'not-a-lead' });
});

it('lets no lead agree to an archive that administrators have named without the SDK’s checks', async () => {
  const [one, two] = administrators[1].map((each) => fresh(each));
  const { team: keyless } = await one.teams.propose({ name: 'New', leads: [lead.keys.id] });
  await approvePending(two);
  await one.teams.propose({ team, name: 'Renamed', leads: [lead.keys.id] });
  const [{ body }] = await two.teams.pending(two.nodeId);
  for (const archive of [keyless, practice]) {
    const bytes = encode({ name: 'Ward', salt: concatBytes(new Uint8Array(16), archive) });
    const [profile] = await one.put([{ codec: 'raw', bytes }]);
    await one.submit('team.set', { ...body, profile });
    await expect(fresh(lead).archives.agree(team, archive)).rejects.toThrow('an archive must be a team');
  }
  await expect(fresh(lead).archives.status(OTHER_ID)).rejects.toMatchObject({ code: 'not-found' });
});
