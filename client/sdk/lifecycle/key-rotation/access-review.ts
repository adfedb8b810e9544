import type { PhrClient } from '../phr-client.ts';
import { onePerShare, usableGrants } from '../../records/sharing/given-shares.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/**
 * The access that is set up on a patient's account. Replacing the keys changes none of it, and anybody who held the old keys
 * could have added to it. Everything but the e-mail address is proven. The lists hold ids of people and devices.
 */
export interface AccessReview {
  /** Assigned and covering doctors. */
  readonly doctors: readonly Uint8Array[];
  /** Includes proposed guardians. */
  readonly guardians: readonly Uint8Array[];
  /** The recipient of each running share. */
  readonly shares: readonly Uint8Array[];
  readonly devices: readonly Uint8Array[];
  /** The teams that care for the patient. */
  readonly teams: readonly Uint8Array[];
  readonly hasCard: boolean;
  readonly hasEmergencyAccess: boolean;
  /** The institution that the account has asked to move to. */
  readonly movingTo: Uint8Array | null;
  readonly mailAddress: string | null;
}

/**
 * Lists the people and devices with access to a patient's account. The patient should check this after
 * replacing her keys.
 */
export async function reviewAccess(client: PhrClient, options: CallOptions = {}): Promise<AccessReview> {
  const { id } = client.keys;
  const { time } = await client.head(options);
  const assignments = await client.care.assignments(id, options);
  const [covers, guardianships, grants, devices, summary, move, mail, care] = await Promise.all([
    client.guardians.covers(id, options),
    client.guardians.of(id, options),
    client.sharing.grantsOf(id, options),
    client.care.devices(id, options),
    client.emergencies.summaryStatus(id, options),
    client.people.moveOf(id, options),
    client.mail.find(options),
    client.carePeriods.of(id, options),
  ]);
  const doctors = [
    ...assignments.filter(({ status }) => status === 'active'),
    ...covers.filter(({ untilMs }) => time < untilMs),
  ];
  return {
    doctors: doctors.map(({ doctor }) => doctor),
    guardians: guardianships
      .filter(({ status, untilMs }) => status !== 'ended' && time < untilMs)
      .map(({ guardian }) => guardian),
    shares: onePerShare(await usableGrants(client, grants, options, time)).map(({ delegate }) => delegate),
    devices: devices.filter(({ status }) => status === 'active').map((device) => device.id),
    teams: care.periods.map(({ team }) => team),
    hasCard: care.card !== null,
    hasEmergencyAccess: summary !== 'off',
    movingTo: move?.home ?? null,
    mailAddress: mail.address ?? null,
  };
}
