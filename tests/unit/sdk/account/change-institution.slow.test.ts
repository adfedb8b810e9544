import { beforeEach, describe, expect, test, vi } from 'vitest';
import { Options } from '#cli';
import { createNativeBackend } from '#crypto/native';
import { MOVE_WINDOW_MS } from '#consensus/ledger';
import { emptyProfile, type PhrClient } from '#client/sdk';
import { identityInputs, type Identity } from '../../../../client/sdk/people/registration/identity-input.ts';
import { toHex } from '#crypto';
import { runMoveList, runMoveReceive, runMoveRequest } from '../../../../cli/commands/move.ts';
import { failureCode, registerAndApprove } from '../support/clinic.ts';
import { FakeNetwork } from '../support/fake-network.ts';
import { mailsOf } from '../support/notifications.ts';
import { administratorsAt } from '../support/region.ts';

const PIA: Identity = { familyName: 'Sørensen', givenNames: 'Pia', birthDate: '1961-03-09' };
const backend = await createNativeBackend();

let network: FakeNetwork;
let administrators: PhrClient[];
let pia: PhrClient;

beforeEach(async () => {
  network = new FakeNetwork(backend);
  administrators = network.administrators.map(([keys], node) => network.client(keys, { node }));
  for (const administrator of administrators) await administrator.identities.publishKey();
  pia = network.client(network.person('pia'));
  await pia.people.register({ role: 'patient', home: network.nodes[0]!.id });
  const { identifiers } = await administrators[0]!.identities.check(pia.keys.id, PIA);
  await administrators[0]!.people.approve(pia.keys.id, { identifiers });
});

/** Runs one step of `phr move` with an existing client, and returns its JSON output. */
async function step(
  run: typeof runMoveRequest,
  client: PhrClient,
  values: Record<string, string | boolean> = {},
): Promise<Record<string, unknown>> {
  let out = '';
  const io = {
    out: (text: string) => void (out += text),
    err: () => undefined,
    cwd: '.',
    signal: new AbortController().signal,
  };
  await run(client, { options: new Options({ ...values, json: true }, io.cwd), positionals: [], io });
  return JSON.parse(out) as Record<string, unknown>;
}

describe('a patient who moves', () => {
  test('the new institution checks her profile before accepting her, and can look her up afterwards', async () => {
    const [, east, south] = administrators as [PhrClient, PhrClient, PhrClient];
    const profile = { ...emptyProfile, family: 'Sørensen', given: 'Pia', birthDate: '1961-03-09' };
    await pia.people.move({ home: network.nodes[1]!.id });
    const withdrawn = await mailsOf(network, () => pia.people.move({ home: network.nodes[0]!.id }));
    expect.soft(withdrawn.offices).toEqual([]);
    const asked = await mailsOf(network, () => pia.people.move({ home: network.nodes[2]!.id, profile }));
    expect.soft(asked.offices).toEqual([2]);
    const [move] = await south.people.moving(network.nodes[2]!.id);
    expect(await south.profiles.of(move!.patient)).toEqual(profile);
    expect(await east.profiles.of(move!.patient)).toBeUndefined();
    expect(await failureCode(east.identities.check(pia.keys.id, PIA))).not.toBe('nothing thrown');
    const { identifiers, matches } = await south.identities.check(pia.keys.id, PIA);
    expect(matches).toEqual([]);
    expect(await failureCode(south.people.receive(pia.keys.id, { identifiers }))).toBe('window-open');
    network.timeMs += MOVE_WINDOW_MS;
    const moved = await mailsOf(network, () => south.people.receive(pia.keys.id, { identifiers }));
    expect([moved.to(pia), moved.toAt(2, pia)]).toEqual([['gone'], []]);
    expect((await pia.people.myself())?.home).toEqual(network.nodes[2]!.id);
    expect(await south.people.moving(network.nodes[2]!.id)).toEqual([]);
    // If she registers again elsewhere, the duplicate is found at her new home institution.
    const again = network.client(network.person('pia in the east'), { node: 1 });
    await again.people.register({ role: 'patient', home: network.nodes[1]!.id });
    expect((await east.identities.check(again.keys.id, PIA)).matches).toEqual([
      { institution: network.nodes[2]!.id, person: pia.keys.id, basis: 'names' },
    ]);
    expect(identityInputs(PIA)).toHaveLength(1);
  });

  test('supports requesting, listing and accepting a move with phr move', async () => {
    const [, , south] = administrators as [PhrClient, PhrClient, PhrClient];
    const nameOf = (node: number): string =>
      network.genesis.institutions.find(({ id }) => toHex(id) === toHex(network.nodes[node]!.id))!.name;
    const [name, { id }] = [nameOf(2), network.nodes[2]!];
    expect(await step(runMoveRequest, pia, { home: name })).toMatchObject({ home: toHex(id) });
    const person = toHex(pia.keys.id);
    expect(await step(runMoveList, south)).toMatchObject([{ person, from: toHex(network.nodes[0]!.id) }]);
    network.timeMs += MOVE_WINDOW_MS;
    const seen = { person, family: 'Sörensen', given: 'Pia', 'birth-date': '1961-03-09' };
    expect(await step(runMoveReceive, south, seen)).toMatchObject({ person, matches: [] });
    expect(await step(runMoveList, south)).toEqual([]);
    await expect(step(runMoveRequest, pia, { home: 'nowhere' })).rejects.toThrow(name);
    await step(runMoveRequest, pia, { home: nameOf(0) });
    expect(await step(runMoveRequest, pia, { home: name })).toMatchObject({ home: null });
  });
});

test('phr move ask gives the new institution her details, without her old number', async () => {
  const profile = { ...emptyProfile, family: 'Lund', given: 'Eva', birthDate: '1970-01-02', number: '7' };
  const eva = network.client(network.person('eva'));
  await eva.people.register({ role: 'patient', home: network.nodes[0]!.id, profile });
  await administrators[0]!.people.approve(eva.keys.id);
  await step(runMoveRequest, eva, { home: toHex(network.nodes[2]!.id) });
  const [move] = await administrators[2]!.people.moving(network.nodes[2]!.id);
  expect(await administrators[2]!.profiles.of(move!.patient)).toEqual({ ...profile, number: '' });
});

test('phr move ask lets a guardian move the patient, but nobody else', async () => {
  const [patient, gwen] = [pia.keys.id, await registerAndApprove(network, 'gwen', 'patient')];
  const request = { patient: toHex(patient), home: toHex(network.nodes[2]!.id) };
  await expect(step(runMoveRequest, gwen, request)).rejects.toMatchObject({ code: 'refused' });

  const [one, two] = administratorsAt(network, 0);
  await one.guardians.propose({ patient, guardian: gwen.keys.id, untilMs: network.timeMs + MOVE_WINDOW_MS });
  await two.guardians.confirm(patient, gwen.keys.id);
  await pia.guardians.accept(gwen.keys.id);
  expect(await step(runMoveRequest, gwen, request)).toMatchObject({ home: request.home });
  expect(await step(runMoveList, administrators[2]!)).toMatchObject([{ person: request.patient }]);
});

test('phr move receive refuses half an identity', async () => {
  await pia.people.move({ home: network.nodes[2]!.id });
  network.timeMs += MOVE_WINDOW_MS;
  const seen = { person: toHex(pia.keys.id), given: 'Pia', 'birth-date': '1961-03-09' };
  await expect(step(runMoveReceive, administrators[2]!, seen)).rejects.toThrow('--family is missing');
  const named = { person: seen.person, family: 'Sørensen', given: 'Pia' };
  await expect(step(runMoveReceive, administrators[2]!, named)).rejects.toThrow('--birth-date is missing');
});

test('phr move receive names the institutions that were not searched', async () => {
  const [south, { id: institution }] = [administrators[2]!, network.nodes[3]!];
  await pia.people.move({ home: network.nodes[2]!.id });
  network.timeMs += MOVE_WINDOW_MS;
  const checked = await south.identities.check(pia.keys.id, PIA);
  vi.spyOn(south.identities, 'check').mockResolvedValue({
    ...checked,
    unchecked: [{ institution, code: 'no-key' }],
  });
  const seen = { person: toHex(pia.keys.id), family: 'Sørensen', given: 'Pia', 'birth-date': '1961-03-09' };
  expect(await step(runMoveReceive, south, seen)).toMatchObject({ unchecked: [toHex(institution)] });
});
