/**
 * Wearables and gateways. A device sends its own transactions, and may only anchor records for its patient.
 */
import { personIdOf, toHex, type PublicKeys } from '#crypto';
import { readPerson, STATE, type Person } from '../../schema/index.ts';
import { requireNewCare } from '../care/care-entry.ts';
import { may, requireRight } from '../rights.ts';
import { append, refuse, require, requirePatient, type Outcome, type Rule, type Run } from '../rule.ts';
import { putPerson } from './person-entry.ts';

const enrolOwnDevice: Rule<'device.enrol'> = (run, { body }) => enrol(run, run.sender, body.keys);

const enrolDeviceFor: Rule<'device.enrol-for'> = (run, { body }) => {
  const patient = requirePatient(run, body.patient);
  requireRight(run, patient.id, 'devices');
  return enrol(run, patient, body.keys);
};

/** Creates a device's entry. A device sends no registration, so its nonces start at 0. */
function enrol(run: Run, patient: Person, keys: PublicKeys): Outcome {
  const { state, context } = run;
  const id = personIdOf(keys);
  require(readPerson(state.get, id) === undefined, 'already-registered');
  requireNewCare(run, patient.id);
  putPerson(state, {
    id,
    role: 'device',
    home: patient.home,
    keys,
    profile: null,
    owner: patient.id,
    status: 'active',
    approvals: [],
    registeredHeight: context.height,
    decidedHeight: context.height,
    reason: null,
    pendingPosition: null,
  });
  STATE.nonce.write(state, id, { count: 0 });
  append(state, 'devices-of', patient.id, id);
  return { patient: patient.id, persons: [id], audit: { subject: id } };
}

/** A revocation is permanent: a device that is found again is enrolled with new keys. */
const revokeDevice: Rule<'device.revoke'> = (run, { body }) => {
  const { state, context } = run;
  const device = readPerson(state.get, body.device);
  if (device?.role !== 'device') refuse('device-unknown', { device: toHex(body.device) });
  require(device.owner !== null && may(run, device.owner, 'devices'), 'other-patient');
  require(device.status === 'active', 'wrong-status', { status: device.status });
  putPerson(state, { ...device, status: 'revoked', decidedHeight: context.height });
  return { patient: device.owner, persons: [device.id], audit: { subject: device.id } };
};

export const DEVICE_RULES = {
  'device.enrol': enrolOwnDevice,
  'device.enrol-for': enrolDeviceFor,
  'device.revoke': revokeDevice,
};
