/** Each version reaches the archives that should have it, or is named as missing there, and reaches no other. */
import { recordIdOf, toHex } from '#crypto';
import { decodeBlock } from '#consensus';
import { decodeAnyCertified } from '../../../../client/sdk/network/ledger/certified-blocks.ts';
import type { Model } from '../model.ts';
import type { World } from '../world.ts';
import { must } from './failure.ts';

interface Version {
  readonly id: string;
  readonly writer: string;
  readonly isInDuplicate: boolean;
  /** The model before and after its step. Either may apply, because a step can change who cares for her. */
  readonly models: readonly Model[];
  readonly block: object;
}

const followed = new WeakMap<World, Copies>();

export const copiesOf = (world: World): Copies =>
  followed.get(world) ?? followed.set(world, new Copies(world)).get(world)!;

/** Reads the versions from the chain itself, so that it also knows those that the model has no entry for. */
class Copies {
  readonly #world: World;
  readonly #versions: Version[] = [];
  readonly #seenBlocks = new WeakSet<object>();
  /** For each archive: the versions that a fill was entitled to send it. */
  readonly #fillable = new Map<string, Set<string>>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Notes the versions that a step has anchored. */
  follow(...models: Model[]): void {
    const { network, people } = this.#world;
    const nameOf = (id: Uint8Array): string =>
      [...people].find(([, person]) => toHex(person.id) === toHex(id))?.[0] ?? '';
    for (const block of network.chain.filter((one) => !this.#seenBlocks.has(one))) {
      this.#seenBlocks.add(block);
      for (const wire of decodeBlock(block.block).transactions) {
        const { transaction } = decodeAnyCertified(wire);
        if (transaction.kind !== 'record.anchor') continue;
        const { sender, body } = transaction;
        const about = {
          writer: nameOf(sender),
          isInDuplicate: nameOf(body.patient) !== 'pat',
          models,
          block,
        };
        for (const { nonce } of body.records)
          this.#versions.push({ ...about, id: toHex(recordIdOf(body.patient, sender, nonce)) });
      }
    }
  }

  /** A fill may send what the archive would have got, if today's archives had been named at the time. */
  allowFill(team: string, today: Model): void {
    const fillable = this.#fillable.get(team) ?? new Set();
    for (const version of this.#versions)
      if (version.models.some((model) => keepersOf(version, model, today).includes(team)))
        fillable.add(version.id);
    this.#fillable.set(team, fillable);
  }

  /** Call it after the team's archive has collected. */
  check(team: string): void {
    const archive = this.#world.archives.get(team)!;
    const isKeeper = (version: Version) => (model: Model) => keepersOf(version, model).includes(team);
    const allowed = new Set(this.#versions.flatMap((one) => (one.models.some(isKeeper(one)) ? one.id : [])));
    for (const id of archive.records.keys()) {
      const writer = this.#versions.find((one) => one.id === id)?.writer;
      // Without a writer, the save failed before its anchor, and a restart left its copy undecided.
      const isAllowed = writer === undefined || allowed.has(id) || this.#fillable.get(team)?.has(id);
      must(isAllowed, 'an archive has an entry that is not its own', `${team}, by ${writer}`);
    }
    const missing = new Set(archive.missing.map(({ id }) => toHex(id)));
    const anchored = new Set<object>(this.#world.network.chain);
    for (const version of this.#versions) {
      if (!anchored.has(version.block) || !version.models.every(isKeeper(version))) continue;
      const isAccountedFor = archive.hasHeardOf(version.id) || missing.has(version.id);
      must(isAccountedFor, 'an archive lacks a version silently', `${team}, by ${version.writer}`);
    }
  }
}

/** The practice enrols every duplicate, and is the only one to write there. */
const keepersOf = ({ writer, isInDuplicate }: Version, model: Model, named = model): string[] =>
  isInDuplicate
    ? ['practice'].filter((team) => named.archives.has(team) && model.jobOf(writer, team))
    : model.keepersOf(writer, named);
