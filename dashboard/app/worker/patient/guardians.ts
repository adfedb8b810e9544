import { equalBytes, fromHex, toHex } from '#crypto';
import { KEYRING_PLACES, readKeyring, readKitSerial, stateKeys } from '#consensus/ledger';
import type { GuardianshipAt } from '#consensus/ledger';
import { ClientError, writeOwnerOnce } from '#node/client';
import { idOf } from '../directory.ts';
import { linesOf } from '../guardianships.ts';
import type { GuardianshipLine } from '../guardianships.ts';
import { timeAt } from '../block-times.ts';
import type { WorkerContext } from '../context.ts';
import { beingRecovered } from '../recovering.ts';
import { selfOf } from '../self.ts';
import type { Self } from '../self.ts';

/** Who may act for me. */
export interface GuardianLine extends GuardianshipLine {
  changedMs: number;
  guardianName: string;
  /** `none`: nothing was sealed to him; `newest`: he opens what is written now, `older`: what was written before. */
  keys: 'none' | 'newest' | 'older';
}

/** For whom I may act. */
export interface WardLine extends GuardianshipLine {
  changedMs: number;
  patientName: string;
  /** Her keys are there: without them nothing opens. */
  hasKeys: boolean;
  /** Her account is getting new keys: her guardian can stop that. */
  isBeingRecovered: boolean;
}

export interface GuardiansView {
  guardians: GuardianLine[];
  wards: WardLine[];
}

/** Adds the patient's guardians to names by id: their applications are sealed to the office, which told her who they are. */
export async function nameGuardians(
  { client, patient, options }: Self,
  names: Map<string, string>,
): Promise<void> {
  for (const one of await client.guardians.of(patient, options))
    names.set(toHex(one.guardian), await client.guardians.otherName(one, options));
}

export async function guardians(context: WorkerContext): Promise<GuardiansView> {
  const self = selfOf(context);
  const { client, patient, options } = self;
  const [mine, wards, head] = await Promise.all([
    client.guardians.of(patient, options),
    client.guardians.wards(patient, options),
    client.head(options),
  ]);
  const distinct = [...new Map(wards.map((id) => [toHex(id), id])).values()];
  const theirs = await Promise.all(
    distinct.map(async (ward) => ({ ward, all: await client.guardians.of(ward, options) })),
  );
  const recovered = await beingRecovered(client, distinct, options);
  const nameIn = async (all: readonly GuardianshipAt[], guardian: string): Promise<string> => {
    const found = all.find((one) => toHex(one.guardian) === guardian);
    return found === undefined ? '' : await client.guardians.otherName(found, options);
  };
  return {
    guardians: await Promise.all(
      linesOf(patient, mine, head.time).map(async (line) => ({
        ...line,
        guardianName: await nameIn(mine, line.guardian),
        changedMs: await timeAt(client, line.changedHeight, options),
        keys: await keysOf(self, patient, fromHex(line.guardian)),
      })),
    ),
    wards: await Promise.all(
      theirs.flatMap(({ ward, all }) =>
        linesOf(
          ward,
          all.filter(({ guardian }) => equalBytes(guardian, patient)),
          head.time,
        ).map(async (line) => ({
          ...line,
          patientName: await nameIn(all, line.guardian),
          changedMs: await timeAt(client, line.changedHeight, options),
          hasKeys: (await keysOf(self, ward, patient)) !== 'none',
          isBeingRecovered: line.state === 'active' && recovered.has(line.patient),
        })),
      ),
    ),
  };
}

/** What somebody holds of a patient's keys: every new generation counts the serial up, and leaves out who is not in charge. */
async function keysOf(
  { client, options }: Self,
  patient: Uint8Array,
  holder: Uint8Array,
): Promise<GuardianLine['keys']> {
  const places = KEYRING_PLACES.map((place) => stateKeys.keyring(patient, holder, place));
  const { get } = await client.read([stateKeys.kits(patient), ...places], options);
  const serials = KEYRING_PLACES.flatMap((place) => {
    const entry = readKeyring(get, patient, holder, place);
    return entry === undefined ? [] : [entry.kitSerial ?? 0];
  });
  if (serials.length === 0) return 'none';
  return Math.max(...serials) >= readKitSerial(get, patient) ? 'newest' : 'older';
}

/** The patient objects to one who is proposed; one who acts is ended by himself or by the institution. */
export async function declineGuardian(
  context: WorkerContext,
  input: { guardian: string },
): Promise<{ height: number }> {
  const { client, patient, options } = selfOf(context);
  const { height } = await client.guardians.end(patient, idOf(input.guardian), options);
  return { height };
}

/** The guardian acts no more. */
export async function endWard(
  context: WorkerContext,
  input: { patient: string },
): Promise<{ height: number }> {
  const { client, patient: guardian, options } = selfOf(context);
  const { height } = await client.guardians.end(idOf(input.patient), guardian, options);
  return { height };
}

/** Seals the keys to whoever acts for her now, in a new generation: who did before opens nothing that is written later. */
export async function sealForGuardians(context: WorkerContext): Promise<{ height: number }> {
  const self = selfOf(context);
  const { client, patient, options } = self;
  // What a guardian then opens begins with who the patient is.
  await writeOwnerOnce(self.client, self.patient, self.options);
  try {
    return { height: (await client.care.startGeneration(patient, undefined, options)).height };
  } catch (error) {
    // She has written nothing yet, so there are no keys: they begin here.
    if (!(error instanceof ClientError) || error.code !== 'no-access') throw error;
    return { height: (await client.recoveries.startAnew(options)).height };
  }
}
