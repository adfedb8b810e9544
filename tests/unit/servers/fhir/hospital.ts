/** An institution's FHIR server on the in-memory network, as a member of Ward 4. */
import { toHex } from '#crypto';
import { FhirRouter, SharedStore, TeamAccount, type FhirRouterInit } from '#servers/fhir';
import { DESK_SYSTEM, deskSystemOf, type OfflineStore } from '#client/sdk';
import { openRegion } from '../../sdk/support/region.ts';
import { createFhirClient } from './ward.ts';
import { addWithoutJobs } from '../../../support/jobless-staff.ts';

export async function openHospital() {
  const region = await openRegion();
  const { network, consultant, dayNurse, gp, practice, ward } = region;
  const program = await region.join('server', 'staff', 1);
  await addWithoutJobs(consultant, ward, [program.keys.id]);
  /** The identifier system of the patient numbers that the practice's desk issues. */
  const practiceSystem = deskSystemOf(gp.nodeId);
  const disk = new Map<string, Uint8Array>();
  const files: OfflineStore = {
    list: async () => disk,
    put: async (name, box) => void disk.set(name, box),
    delete: async (name) => void disk.delete(name),
  };
  const failures: unknown[] = [];
  const onFailure = (error: unknown): void => void failures.push(error);

  /** Starts a server, whose router the caller must close. */
  const start = async (
    file = ':memory:',
    notify: FhirRouterInit['notify'] = {},
    fetch = network.fetchOf(1),
  ) => {
    const client = network.clientOver(program.keys, fetch, 1);
    const repository = {
      account: new TeamAccount(client, { file, onFailure }),
      shared: await SharedStore.open(files, client.keys),
      numberSystems: [DESK_SYSTEM, practiceSystem, 'urn:mrn'],
    };
    const router = new FhirRouter({
      ...repository,
      version: '1',
      notify: { pollMs: 10, ...notify },
      onFailure,
    });
    return { client, repository, router, ...createFhirClient(router) };
  };

  /** Enrols a patient at the practice and admits her to the ward. By default, her number is her given name. */
  const admit = async (given: string, number = given) => {
    const profile = { family: 'Lind', given, birthDate: '1970-02-02', number };
    const { patient: id, card } = await gp.cards.enrol({ profile, team: practice, emergency: false });
    await dayNurse.carePeriods.admit({ card, team: ward });
    return { id, card, reference: `Patient/${toHex(id)}` };
  };
  return { ...region, program, practiceSystem, failures, start, admit };
}

export type Hospital = Awaited<ReturnType<typeof openHospital>>;
