import {
  checkCompartmentName,
  decode,
  encode,
  equalBytes,
  expectBytes,
  expectInteger,
  expectList,
  expectMap,
  expectText,
  type WriterKit,
} from '#crypto';
import { ClientError } from '#node/api';

/** One generation seed of one category (SCHEME 3). */
export interface GenerationSeed {
  category: string;
  generation: number;
  /** 32 bytes. */
  seed: Uint8Array;
}

/**
 * The categories and months of a device's writer kits, so that the client that starts a generation can issue
 * new kits.
 */
export interface DevicePlan {
  device: Uint8Array;
  categories: string[];
  months: string[];
}

/**
 * The contents of a sealed keyring entry: seeds for the patient and her custodians, or writer kits for a
 * device.
 */
export interface KeyringContents {
  patient: Uint8Array;
  seeds: GenerationSeed[];
  kits: WriterKit[];
  /** Sealed to the patient and her custodians only. */
  devices: DevicePlan[];
}

export const KEYRING_CONTENTS_BYTES_MAX = 900 * 1024;
/** Enough for about 650 generations of all categories. */
const SEEDS_MAX = 12_000;
const KITS_MAX = 4096;
export const KEYRING_DEVICES_MAX = 256;
const PLAN_MAX = 2048;

/**
 * Refuses a plan that readers could not decode or derive kits from. Once stored, it would stop every renewal of the keys.
 * @throws ClientError `input-invalid`
 */
export function checkPlan({ categories, months }: Record<'categories' | 'months', readonly string[]>): void {
  if (Math.max(categories.length, months.length) > PLAN_MAX || categories.length * months.length > KITS_MAX)
    throw new ClientError('input-invalid', { what: 'too many categories and months' });
  try {
    for (const category of categories) parseCompartmentName(category, 0, 'all');
    for (const month of months) parseCompartmentName('vital-signs', 0, month);
  } catch (cause) {
    const what = 'categories must be written like vital-signs, and months like 2026-01';
    throw new ClientError('input-invalid', { what }, { cause });
  }
}

/** Encodes the contents canonically, keeping the order of each list. */
export function encodeKeyringContents({ patient, seeds, kits, devices }: KeyringContents): Uint8Array {
  return encode({
    version: 1,
    patient,
    seeds: seeds.map(({ category, generation, seed }) => ({ category, generation, seed })),
    kits: kits.map(({ name, A, kappaLane, ixLane, serial, writer }) => ({
      name: { ...name },
      A,
      kappaLane,
      ixLane,
      serial,
      writer,
    })),
    devices: devices.map(({ device, categories, months }) => ({ device, categories, months })),
  });
}

/** The device id of a plan that is only padding. No real device has it. */
export const PADDING_DEVICE_ID = new Uint8Array(32);

/**
 * Inverse of `encodeKeyringContents`, with or without padding.
 * @throws CryptoError `encoding` or `input-invalid`.
 */
export function decodeKeyringContents(bytes: Uint8Array): KeyringContents {
  const map = expectMap(
    decode(bytes, KEYRING_CONTENTS_BYTES_MAX),
    ['version', 'patient', 'seeds', 'kits', 'devices'],
    'keyring',
  );
  expectInteger(map.version, 1, 1, 'version');
  return {
    patient: expectBytes(map.patient, 32, 'patient'),
    seeds: expectList(map.seeds, 0, SEEDS_MAX, 'seeds').map((value) => {
      const seed = expectMap(value, ['category', 'generation', 'seed'], 'seed');
      const name = parseCompartmentName(seed.category, seed.generation, 'all');
      return {
        category: name.category,
        generation: name.generation,
        seed: expectBytes(seed.seed, 32, 'seed'),
      };
    }),
    kits: expectList(map.kits, 0, KITS_MAX, 'kits').map(parseKit),
    devices: expectList(map.devices, 0, KEYRING_DEVICES_MAX, 'devices')
      .map((value) => {
        const plan = expectMap(value, ['device', 'categories', 'months'], 'device');
        return {
          device: expectBytes(plan.device, 32, 'device'),
          categories: expectList(plan.categories, 0, PLAN_MAX, 'categories').map((text) =>
            expectText(text, 64, 'category'),
          ),
          months: expectList(plan.months, 0, PLAN_MAX, 'months')
            .map((text) => expectText(text, 16, 'month'))
            .filter(isPeriod),
        };
      })
      .filter(({ device }) => !equalBytes(device, PADDING_DEVICE_ID)),
  };
}

/** Releases up to 0.6.0 store a plan's months unchecked, and no kit can be derived for a malformed one. */
function isPeriod(period: string): boolean {
  try {
    checkCompartmentName({ category: 'vital-signs', generation: 0, period });
    return true;
  } catch {
    return false;
  }
}

function parseCompartmentName(category: unknown, generation: unknown, period: unknown) {
  const name = {
    category: expectText(category, 64, 'category'),
    generation: expectInteger(generation, 0, 0xffff_ffff, 'generation'),
    period: expectText(period, 16, 'period'),
  };
  checkCompartmentName(name);
  return name;
}

function parseKit(value: unknown): WriterKit {
  const kit = expectMap(value, ['name', 'A', 'kappaLane', 'ixLane', 'serial', 'writer'], 'kit');
  const name = expectMap(kit.name, ['category', 'generation', 'period'], 'name');
  return {
    name: parseCompartmentName(name.category, name.generation, name.period),
    A: expectBytes(kit.A, 32, 'A'),
    kappaLane: expectBytes(kit.kappaLane, 32, 'kappaLane'),
    ixLane: expectBytes(kit.ixLane, 32, 'ixLane'),
    serial: expectInteger(kit.serial, 0, Number.MAX_SAFE_INTEGER, 'serial'),
    writer: expectBytes(kit.writer, 32, 'writer'),
  };
}
