/** Chooses the compartments in which a search looks for each writer's records. */
import { toHex, type CompartmentName } from '#crypto';
import type { CompartmentLane, LaneHistory } from './lane-index.ts';
import { RECORD_CATEGORIES } from './local-compartments.ts';
import { NamedScope, searchLanesOf, type GenerationGuess } from './named-compartments.ts';
import { compartmentText, generationText } from './search-compartments.ts';
import type { ChartMemory } from './search-memory.ts';
import type { SearchCompartment, SearchTask } from './search.ts';
import type { SearchLanes } from './tag-match.ts';

type Task = Pick<SearchTask, 'compartments' | 'seeds' | 'held' | 'share'>;

const everyGeneration: GenerationGuess = () => undefined;
const anchored: GenerationGuess = (records) => records.map(({ kitSerial }) => kitSerial);
/** A writer who raced with a renewal sealed under the generation before the one that her anchor names. */
const anchoredOrBefore: GenerationGuess = (records) =>
  records.flatMap(({ kitSerial }) => [kitSerial, kitSerial - 1]);

export class LaneChoice {
  readonly #task: Task;
  /** The position of each of the task's compartments or seeds, by its text. */
  readonly #ranks: ReadonlyMap<string, number>;
  #scope: NamedScope | undefined;

  constructor(task: Task) {
    const { compartments, seeds = [] } = (this.#task = task);
    const texts = compartments?.map(({ name }) => compartmentText(name)) ?? seeds.map(generationText);
    this.#ranks = new Map(texts.map((text, i) => [text, i]));
  }

  /** The position at which the task names a compartment or its seed. Undefined if it does not search it. */
  rankOf(name: CompartmentName): number | undefined {
    return this.#ranks.get(this.#task.compartments ? compartmentText(name) : generationText(name));
  }

  inWholeLane(lane: LaneHistory, { written, named }: ChartMemory): CompartmentLane[] {
    const { compartments, held } = this.#task;
    if (compartments !== undefined && held === undefined)
      return named.of(
        lane,
        this.#named(),
        this.#trustsAnchors(lane) ? [anchored, anchoredOrBefore] : [everyGeneration],
      );
    const { lanes, unlisted, slotsLeft } = written.of(lane);
    if (compartments === undefined || slotsLeft.size === 0)
      return [...lanes.values()].filter(({ name }) => this.rankOf(name) !== undefined);
    // A record may be in further months. If it was found, so was its generation, since it has only one.
    const found: GenerationGuess = () => [...lanes.values()].map(({ name }) => name.generation);
    return named.of(lane, this.#named(), [unlisted.size === 0 ? found : everyGeneration]);
  }

  /** The named compartments that the fetched records of a lane may be in. */
  inPartialLane(lane: LaneHistory): SearchLanes {
    const guess = this.#trustsAnchors(lane) ? anchoredOrBefore : everyGeneration;
    return searchLanesOf(lane.writer, this.#named().within(guess(lane.records)));
  }

  /**
   * A delegate cannot tell a record under another generation from one outside his share, so he relies on the anchor; see
   * docs/security/RECORDS.md. Devices of releases up to 0.3.0 can seal under any older generation.
   */
  #trustsAnchors({ isDevice }: LaneHistory): boolean {
    return !isDevice && this.#task.held === undefined;
  }

  #named(): NamedScope {
    if (this.#scope) return this.#scope;
    const { compartments = [], held = [], share } = this.#task;
    const firstCommitted = share?.firstCommitted ?? Number.POSITIVE_INFINITY;
    const committed = new Set(held.filter(({ isCommitted }) => isCommitted).map(generationText));
    // Labels count their own generations.
    const isCommitted = (name: CompartmentName): boolean =>
      committed.has(generationText(name)) ||
      (name.generation >= firstCommitted && RECORD_CATEGORIES.has(name.category));
    // The held seeds determine the key of a name. Without them, two searches may give one name to different keys.
    const idOf = (one: SearchCompartment): string =>
      compartmentText(one.name) + (held.length > 0 ? '' : `/${toHex(one.ix)}`);
    return (this.#scope = new NamedScope(compartments, idOf, isCommitted));
  }
}
