/** A hospital whose wards name a records office, and an archive that keeps what it collects in memory. */
import { toHex } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { writeOwnerOnce } from '#client/sdk';
import { registerAndApprove } from './clinic.ts';
import { FakeNetwork } from './fake-network.ts';
import { createNetworkKey } from './network-key.ts';
import { administratorsAt, approvePending, createTeam } from './region.ts';

export const finding = (text) => ({ resourceType: 'Condition', code: { text } });

/** Two administrators name a team's archive. With `lead`, she agrees to it. */
export async function nameArchive(network, team, archive, lead?) {
  const [{ name, members, home }] = await administratorsAt(network, 0)[0].teams.find([team]);
  const [one, two] = administratorsAt(
    network,
    network.nodes.findIndex(({ id }) => toHex(id) === toHex(home)),
  );
  const leads = members.flatMap(({ person, isLead }) => (isLead ? person : []));
  await one.teams.propose({ team, name, leads, archive });
  await approvePending(two);
  await lead?.archives.agree(team, archive);
}

/** What an archive has collected, and what the chain says that it should have. */
export class MemoryArchive {
  readonly id: Uint8Array;
  readonly records = new Map();
  readonly expected = new Map();
  erasures = [];
  readonly corrections: unknown[] = [];
  cursor: string | undefined;
  /** The ids of the records that a copy has brought, or has called derived. */
  readonly #heardOf = new Set();
  /** The hex ids of the teams for which the other records were written, and of the teams that have this archive. */
  readonly #writtenFor = new Map<string, string[]>();
  #teams: string[] = [];

  constructor(id) {
    this.id = id;
  }

  async collect(client, options = {}) {
    const comparison = await client.archives.compare(this.id, this.cursor, async (step) => {
      const { abandonedAfter = Infinity } = step;
      for (const [id, { height }] of this.expected) if (height > abandonedAfter) this.expected.delete(id);
      for (const one of step.expected) this.expected.set(toHex(one.id), one);
      this.erasures = [...this.erasures.filter(({ height }) => height <= abandonedAfter), ...step.erasures];
      this.corrections.push(...step.corrections);
      this.cursor = step.cursor;
    });
    this.#teams = comparison.teams.map(toHex);
    const before = this.records.size;
    const save = async (records) => {
      for (const record of records) {
        if (record.writtenFor) this.#writtenFor.set(toHex(record.id), record.writtenFor.map(toHex));
        else this.#heardOf.add(toHex(record.id));
        if (record.content) this.records.set(toHex(record.id), record);
      }
    };
    const left = await client.archives.collect(this.id, save, options);
    return { ...comparison, ...left, added: this.records.size - before, missing: this.missing.length };
  }

  /** Whether a copy has brought this record, or has called it derived. */
  hasHeardOf(id: string): boolean {
    return this.#heardOf.has(id);
  }

  /** Accepts the present gaps for good. */
  acknowledge(): void {
    for (const id of this.expected.keys()) this.#heardOf.add(id);
  }

  get missing() {
    const isForOthers = (id) => this.#writtenFor.get(id)?.every((team) => !this.#teams.includes(team));
    return [...this.expected].flatMap(([id, one]) => (this.#heardOf.has(id) || isForOthers(id) ? [] : one));
  }

  of(patient) {
    return [...this.records.values()].filter((one) => toHex(one.patient) === toHex(patient));
  }

  textOf(patient): string {
    return this.of(patient)
      .map(({ content }) => Buffer.from(content.resource).toString('latin1'))
      .join('\n');
  }
}

/** The hospital is node 1. Each patient's practice, at node 0, has written the allergy "zqforeign". */
export async function openHospital() {
  const network = new FakeNetwork(await createNativeBackend(), 4);
  await createNetworkKey(network);
  let count = 0;
  const join = (role, node = 1, profile = { given: 'Sam', family: 'Example' }) =>
    registerAndApprove(network, `${role} ${++count}`, role, node, profile);
  /** The same person on a new device. */
  const fresh = (client, node = 1) => network.client(client.keys, { node });
  const gp = await join('doctor', 0);
  const practice = await createTeam(network, 'Practice', 0, [gp, await join('doctor', 0)]);
  const openOffice = async () => {
    const [clerk, deputy] = [await join('staff'), await join('staff')];
    const archive = new MemoryArchive(await createTeam(network, 'Records office', 1, [clerk, deputy]));
    return { clerk, deputy, archive, collect: (options?) => archive.collect(fresh(clerk), options) };
  };
  const openWard = async (archive?: MemoryArchive) => {
    const [lead, doctor] = [await join('doctor'), await join('doctor')];
    const [nurse, feed] = [await join('staff'), await join('staff')];
    const team = await createTeam(network, `Ward ${count}`, 1, [lead, doctor]);
    for (const { id } of await doctor.teams.invitations()) await doctor.teams.accept(id);
    await lead.teams.addMembers(team, [nurse.keys.id], { job: 'clinician' });
    await lead.teams.addMembers(team, [feed.keys.id], { job: 'program' });
    if (archive) await nameArchive(network, team, archive.id, lead);
    return { team, lead, doctor, nurse, feed };
  };
  const register = async () => {
    const self = await join('patient', 0, {
      given: 'Ida',
      family: 'Sandvik',
      birthDate: '1950-03-02',
    } as never);
    const patient = self.keys.id;
    await writeOwnerOnce(self, patient);
    await self.carePeriods.setHomeTeam({ patient, team: practice });
    await gp.chart({ patient }).create({ resourceType: 'AllergyIntolerance', code: { text: 'zqforeign' } });
    return { self, patient };
  };
  const admit = async ({ team }) => {
    const { self, patient } = await register();
    await self.carePeriods.open({ patient, team });
    return { self, patient, write: (client, text) => client.chart({ patient }).create(finding(text)) };
  };
  const administrators = [0, 1].map((node) => administratorsAt(network, node));
  return { network, administrators, gp, practice, join, fresh, openOffice, openWard, register, admit };
}

export type Hospital = Awaited<ReturnType<typeof openHospital>>;
