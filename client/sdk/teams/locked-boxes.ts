/** What a writer does for a patient's teams, card and emergency access: judging a generation, and sealing it to them. */
import { equalBytes, linkOf, sealLockedBox, toHex, verifyLockedBox, type OpenGeneration } from '#crypto';
import {
  coversBox,
  GENERATION_AGE_MS,
  inChargeOf,
  isBoxFor,
  lockedReaders,
  readCare,
  readFormerKeys,
  readInstitution,
  readLockedBoxes,
  readPerson,
  REQUESTERS_MAX,
  unlockRights,
  type Bodies,
  type Get,
  type LockedBox,
  type LockedBoxes,
  type LockedReader,
} from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../connection.ts';
import type { HeldGeneration } from '../keyring/generation-chain.ts';
import { isWiped } from '../keyring/merge-seeds.ts';
import { fetchIfStored } from '../keyring/stored-block.ts';
import { followState } from '../ledger/follow-state.ts';
import type { CallOptions } from '../transport/call-options.ts';

export type LockedSealing = Bodies['keyring.seal'];
type Block = { readonly timeMs: number; readonly height: number };

/** Seals a generation to these readers and stores the boxes. */
export async function sealLockedBoxes(
  { backend, blocks }: Connection,
  generation: OpenGeneration,
  readers: readonly LockedReader[],
  options: CallOptions,
): Promise<LockedSealing> {
  if (isWiped(generation.secret)) throw new ClientError('no-keys');
  const sealed = readers.map((reader) => ({ reader, ...sealLockedBox(backend, generation, reader) }));
  await blocks.put(
    sealed.map(({ box }) => ({ codec: 'raw', bytes: box })),
    options,
  );
  const locked = sealed.map(({ reader: { id, scope, keyNumber, networkKeyNumber }, box, capsule }) => ({
    reader: id,
    scope,
    keyNumber,
    networkKey: networkKeyNumber,
    box: linkOf('raw', box),
    capsule,
  }));
  return { patient: generation.patient, kitSerial: generation.serial, locked };
}

/** Whether a requester's account may be in other hands, or is no longer served. */
function isCompromised(
  get: Get,
  { person: id, height: sinceHeight }: LockedBoxes['requesters'][number],
  { height }: Block,
): boolean {
  const person = readPerson(get, id);
  const keysChanged = readFormerKeys(get, id).at(-1)?.untilHeight ?? -1;
  const leftHeight = (person && readInstitution(get, person.home)?.untilHeight) ?? Infinity;
  return person?.status !== 'active' || keysChanged >= sinceHeight || leftHeight <= height;
}

/** The three steps of LEDGER.md, "When a carer's client starts a generation". */
function isStale(get: Get, { patient, serial, timeMs: startedMs }: HeldGeneration, block: Block): boolean {
  const { timeMs } = block;
  const { boxes, requesters } = readLockedBoxes(get, patient, serial);
  const readers = lockedReaders(get, patient, timeMs);
  const { barred } = readCare(get, patient);
  const isShutOut = (box: LockedBox): boolean =>
    box.keyNumber > 0
      ? barred.some((team) => equalBytes(team, box.reader))
      : !readers.some(({ id, scope }) => coversBox({ reader: id, scope }, box));
  // `filter` reads every requester in one step, where `some` would stop at the first that is not proven yet.
  const compromised = requesters.filter((one) => isCompromised(get, one, block));
  if (boxes.some(isShutOut) || compromised.length > 0 || requesters.length === REQUESTERS_MAX) return true;
  if (timeMs < startedMs + GENERATION_AGE_MS) return false;
  const inCharge = new Set(inChargeOf(get, patient, timeMs).map(toHex));
  return (
    boxes.some((box) => !readers.some((reader) => isBoxFor(reader, box))) ||
    requesters.some(
      ({ person }) => !inCharge.has(toHex(person)) && unlockRights(get, patient, person, timeMs).length === 0,
    )
  );
}

export interface LockedBoxFindings {
  readonly isStale: boolean;
  /** Readers without a stored box that holds the secret under their newest keys. */
  readonly missing: readonly LockedReader[];
  readonly requesters: readonly Uint8Array[];
}

/** Checks one patient's generations before each write. It verifies each box once. */
export class LockedBoxAudit {
  readonly #connection: Connection;
  readonly #hints = new Set<string>();
  readonly #verified = new Set<string>();

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** @param isChecked which readers' boxes to verify; their scope must be within that of `generation` */
  async check(
    generation: HeldGeneration,
    isChecked: (reader: LockedReader) => boolean,
    options: CallOptions,
  ): Promise<LockedBoxFindings> {
    const { patient, serial } = generation;
    const found = await followState(
      this.#connection.state,
      (get, block) => ({
        ...readLockedBoxes(get, patient, serial),
        readers: lockedReaders(get, patient, block.timeMs).filter(isChecked),
        isStale: isStale(get, generation, block),
      }),
      { ...options, hints: this.#hints },
    );
    const hasBox = await Promise.all(
      found.readers.map((reader) => this.#hasBox(generation, reader, found.boxes, options)),
    );
    return {
      isStale: found.isStale,
      missing: found.readers.filter((_, i) => !hasBox[i]),
      requesters: found.requesters.map(({ person }) => person),
    };
  }

  async #hasBox(
    generation: HeldGeneration,
    reader: LockedReader,
    boxes: readonly LockedBox[],
    options: CallOptions,
  ): Promise<boolean> {
    for (const { box: link, label, E } of boxes.filter((box) => isBoxFor(reader, box)).toReversed()) {
      const name = `${link.toString()}/${toHex(label)}/${toHex(E)}`;
      if (this.#verified.has(name)) return true;
      const box = await fetchIfStored(this.#connection, link, options);
      if (
        box instanceof Uint8Array &&
        verifyLockedBox(this.#connection.backend, generation, reader, { box, E })
      ) {
        this.#verified.add(name);
        return true;
      }
    }
    return false;
  }
}
