/** A practice, its patients and researchers on the in-memory network. */
import { monthAt, monthsBetween } from '#client/clinical';
import { deviceAnswer, emptyProfile } from '#client/sdk';
import { streamUploadRecord } from '../../../../servers/gateway/upload/stream.ts';
import { readZip } from '../../clinical/research/dataset.ts';
import { administratorsAt, DAY_MS, openRegion } from '../support/region.ts';

export const PROTOCOL = 'BP-2026-1';
export const PROFILE = { family: 'Quillfeather', given: 'Odile', birthDate: '1961-04-17', sex: 'female' };
export const ODILE = {
  resourceType: 'Patient',
  id: 'mrn-7',
  name: [{ family: 'Quillfeather', given: ['Odile'] }],
  birthDate: '1961-04-17',
  gender: 'female',
};
export const subject = { reference: 'Patient/mrn-7' };
export const bundle = (resources) => ({
  resourceType: 'Bundle',
  type: 'collection',
  entry: resources.map((resource) => ({ resource })),
});

export async function exportOf(researcher, protocol = PROTOCOL, options = {}) {
  const pieces = [];
  const report = await researcher.studies.export(protocol, {
    dates: 'moved',
    zip: (bytes) => pieces.push(bytes),
    ...options,
  });
  return { report, ...readZip(Buffer.concat(pieces)) };
}

export async function openStudyWorld() {
  const region = await openRegion();
  const { network, gp } = region;
  const office = administratorsAt(network, 0);
  const terms = {
    protocol: PROTOCOL,
    title: 'Pressure: at home',
    summary: 'We compare cuffs.\n\nThank you.',
    categories: ['laboratory'],
    endsAtMs: network.timeMs + 20 * DAY_MS,
  };
  let serial = 0;
  const invite = async (researcher, patient, { to, ...more } = {}) =>
    (await researcher.studies.invite({ patient, to: to?.keys.id, study: { ...terms, ...more } })).request;
  return {
    ...region,
    office,
    terms,
    invite,
    researcher: () => region.join(`researcher ${++serial}`, 'researcher', 0),
    enrol: async (patient, researcher, more = {}) =>
      await patient.studies.accept(await invite(researcher, patient.keys.id, more)),
    withdraw: async (by, patient = by.keys.id) =>
      await by.chart({ patient }).revoke((await by.studies.joined(patient))[0].shares[0].grant),
    async register(details = {}) {
      const client = network.client(network.person(`patient ${++serial}`));
      await client.people.register({
        role: 'patient',
        home: network.nodes[0].id,
        profile: { ...emptyProfile, ...PROFILE, ...details },
      });
      await office[0].people.approve(client.keys.id);
      await office[0].care.assign(client.keys.id, gp.keys.id);
      await client.care.acceptAssignment(gp.keys.id, { writeName: true });
      return client;
    },
    /** Enrols a cuff, and returns a function that uploads days of pressures as the gateway does. */
    async cuff(by, patient = by.keys.id) {
      const keys = network.person(`device ${++serial}`);
      await by.care.enrolDevice({
        ...deviceAnswer(network.backend, { chainId: network.chainId, patient }, keys),
        patient,
        categories: ['vital-signs'],
        months: monthsBetween(monthAt(network.timeMs), monthAt(network.timeMs + 200 * DAY_MS)),
      });
      const record = ({ samples, flags = [] }) => {
        const stream = {
          source: 'cuff',
          code: '85354-9',
          flags,
          day: new Date(samples[0].timeMs).toISOString().slice(0, 10),
        };
        return streamUploadRecord(
          { kind: 'day', covers: [], amends: null, samples, stream },
          network.backend.random(32),
          { patient, writer: keys.id },
        );
      };
      return (days) => network.client(keys).records.upload({ patient, records: days.map(record) });
    },
  };
}
