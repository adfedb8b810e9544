/** A practice and a hospital ward on the in-memory network, and a patient who was enrolled at the desk. */
import { createNativeBackend } from '#crypto/native';
import { readAudit, readAuditCount, signKeyChange } from '#consensus/ledger';
import { keysUnderId } from '../../../../client/sdk/network/vault/former-keys.ts';
import { registerAndApprove } from './clinic.ts';
import { FakeNetwork } from './fake-network.ts';
import { createNetworkKey } from './network-key.ts';
import { addWithoutJobs } from '../../../support/jobless-staff.ts';

export const DAY_MS = 86_400_000;
export const ERNA = { family: 'Berg', given: 'Erna', birthDate: '1941-03-02' };

export const administratorsAt = (network, node) =>
  network.administrators[node].map((keys) => network.client(keys, { node }));

export async function approvePending(approver, institution = approver.nodeId) {
  const [act] = await approver.teams.pending(institution);
  await (act.kind === 'card.set' ? approver.cards.approve(act.body) : approver.teams.approve(act));
}

export async function createTeam(network, name, node, [lead, ...members], more = {}) {
  const [one, two] = administratorsAt(network, node);
  const { team } = await one.teams.propose({ name, leads: [lead.keys.id], ...more });
  await approvePending(two);
  await addWithoutJobs(
    lead,
    team,
    members.map(({ keys }) => keys.id),
  );
  return team;
}

/** The readers who got the patient's keys through the nodes, according to her audit log. */
export function keyHolders(network, patient) {
  const get = (key) => network.state.get(key);
  const lines = Array.from({ length: readAuditCount(get, patient) }, (_, i) => readAudit(get, patient, i));
  return lines.filter(({ kind }) => kind === 'key.request').map(({ actor }) => actor);
}

export function wait(network, ms) {
  network.timeMs += ms;
  network.commit([]);
}

/** Two administrators start a recovery, `meanwhile` runs, and they finish it a week later. Returns the new account's client. */
export async function recover(network, person, name, meanwhile = async (_signKey) => {}, node = 0) {
  const [one, two] = administratorsAt(network, node);
  const keys = network.person(name);
  const signature = signKeyChange(
    network.backend,
    network.chainId,
    person,
    keys.publicKeys,
    keys.sign.secretKey,
  );
  await one.recoveries.start({ person, keys: keys.publicKeys, signature });
  await meanwhile(keys.sign.publicKey);
  wait(network, 8 * DAY_MS);
  await two.recoveries.finish(person);
  return network.client(keysUnderId(keys, person), { node });
}

export async function openRegion() {
  const network = new FakeNetwork(await createNativeBackend(), 4);
  await createNetworkKey(network);
  const join = (name, role, node) => registerAndApprove(network, name, role, node);
  const [gp, partner, desk] = [
    await join('gp', 'doctor', 0),
    await join('partner', 'doctor', 0),
    await join('desk', 'staff', 0),
  ];
  const [consultant, dayNurse, nightNurse] = [
    await join('consultant', 'doctor', 1),
    await join('day', 'staff', 1),
    await join('night', 'staff', 1),
  ];
  const practice = await createTeam(network, 'Elm Street Practice', 0, [gp, partner]);
  const ward = await createTeam(network, 'Ward 4', 1, [consultant, dayNurse, nightNurse]);
  const { patient, card } = await desk.cards.enrol({ profile: ERNA, team: practice, emergency: true });
  /** The text of each record, by the link of its header. */
  const written = new Map();
  const write = async (writer, text, resourceType = 'Procedure', about = patient) => {
    const { header } = await writer.createResource({ resourceType, code: { text } }, { patient: about });
    written.set(String(header), text);
  };
  /** The texts that somebody reads on a new device, with "…" if the result is not complete. */
  const read = async (reader, query = {}) => {
    const { resources, complete } = await network.client(reader.keys).searchResources({ patient, ...query });
    const texts = resources
      .map((one) => one.resource ?? one)
      .filter(({ resourceType }) => resourceType !== 'Bundle')
      .map((one) => one.code?.text ?? one.name[0].family);
    return [...texts.toSorted(), ...(complete ? [] : ['…'])];
  };
  return {
    network,
    join,
    gp,
    partner,
    desk,
    consultant,
    dayNurse,
    nightNurse,
    practice,
    ward,
    patient,
    card,
    written,
    write,
    read,
  };
}
