/**
 * Checks what people could decrypt with modified software. Everybody keeps a copy of every key that their
 * clients ever held, and the check really decrypts with those copies.
 */
import { decodeRecordHeader, deriveCompartment, equalBytes, toHex, type PersonKeys } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { canOpen } from '../../../../crypto/record/open.ts';
import { seedsOpenedWith } from '../../../unit/sdk/support/generations.ts';
import { CATEGORY_OF, SUMMARY_KINDS } from '../entries.ts';
import type { Entry, Model } from '../model.ts';
import type { World } from '../world.ts';
import { must } from './failure.ts';
import { monthOfDay } from './reading.ts';

interface Seed {
  readonly category: string;
  readonly generation: number;
  readonly seed: Uint8Array;
}

interface Hoard {
  readonly keys: PersonKeys;
  /** Seeds, in hexadecimal. */
  readonly seeds: Set<string>;
  readonly secrets: Map<string, Uint8Array>;
}

const CATEGORIES = new Set<string>(Object.values(CATEGORY_OF));

export class Hoards {
  readonly #world: World;
  readonly #byHolder = new Map<string, Hoard>();
  readonly #seeds = new Map<string, Seed>();
  /** The seed that opens each entry, by token. */
  readonly #openers = new Map<string, string>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Copies the keys that people's clients hold after a step. */
  collect(model: Model): void {
    const visitors = this.#world.visitors.splice(0);
    if (model.patient === 'unknown') return;
    for (const name of model.registered) {
      const { keys, client } = this.#world.person(name);
      const holder = model.exposure.holderOf(name);
      const hoard = this.#byHolder.get(holder) ?? { keys: keys!, seeds: new Set(), secrets: new Map() };
      this.#byHolder.set(holder, hoard);
      const own = visitors.filter((one) => equalBytes(one.keys.sign.publicKey, keys!.sign.publicKey));
      for (const one of [client!, ...own]) this.#copy(one, hoard);
    }
  }

  /**
   * Makes everybody who has no right to the newest entry try their own keys on every box that was ever
   * addressed to them.
   */
  async pryBoxes(model: Model): Promise<void> {
    const { network, patient } = this.#world;
    for (const [holder, hoard] of this.#byHolder)
      if (!model.exposure.mayOpen(holder, 'full', model.entriesWritten))
        this.#add(hoard, await seedsOpenedWith(network, patient, [hoard], [...hoard.secrets.values()]));
  }

  check(model: Model): void {
    for (const entry of model.entries) {
      const opener = this.#openerOf(entry);
      const scope = SUMMARY_KINDS.includes(entry.kind) ? 'summary' : 'full';
      for (const [holder, { seeds }] of this.#byHolder)
        must(
          opener === undefined || !seeds.has(opener) || model.exposure.mayOpen(holder, scope, entry.number),
          'kept keys open a new entry',
          `${holder} opens ${entry.token}`,
        );
    }
  }

  #copy({ vault }: PhrClient, hoard: Hoard): void {
    const keyring = vault.keyrings.find(({ patient }) => equalBytes(patient, this.#world.patient));
    this.#add(hoard, keyring?.seeds ?? []);
    for (const secret of keyring?.committed?.secrets ?? []) hoard.secrets.set(toHex(secret), secret.slice());
  }

  #add(hoard: Hoard, seeds: readonly Seed[]): void {
    for (const { category, generation, seed } of seeds.filter((one) => CATEGORIES.has(one.category))) {
      const name = toHex(seed);
      hoard.seeds.add(name);
      if (!this.#seeds.has(name)) this.#seeds.set(name, { category, generation, seed: seed.slice() });
    }
  }

  /** Tries all seeds on an entry. The writer's seed must open it, which shows that the check works. */
  #openerOf({ token, kind, day, writer, isGone }: Entry): string | undefined {
    const { network, written } = this.#world;
    const link = written.get(token)?.header;
    if (this.#openers.has(token) || !link || isGone) return this.#openers.get(token);
    const header = decodeRecordHeader(network.everStored(link)!);
    const [opener] =
      [...this.#seeds].findLast(([, { category, generation, seed }]) => {
        if (category !== CATEGORY_OF[kind]) return false;
        const compartment = deriveCompartment(network.backend, seed, {
          category,
          generation,
          period: monthOfDay(day),
        });
        return canOpen(network.backend, header, { kind: 'owner', compartment });
      }) ?? [];
    must(opener || !writer, "nobody's keys open an entry", token);
    if (opener) this.#openers.set(token, opener);
    return opener;
  }
}
