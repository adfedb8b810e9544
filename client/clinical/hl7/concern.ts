/**
 * Notes which part of a chart some messages concern, while they are converted on a part of it. The feed and the file
 * import both convert again if the part lacked any of that, so a part changes no result.
 */
import { objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { ChartDraft, keyOf } from './chart-draft.ts';
import type { PatientMessage } from './message.ts';

/**
 * Types that are searched only for a message's own orders. Their results, and whatever refers to those, are no
 * older than the first report with one of the orders' numbers.
 */
const ORDER_TYPES: ReadonlySet<string> = new Set(['DiagnosticReport', 'Observation']);

export class Concern {
  /** The identifier values by which the conversion can find a stored report. */
  readonly numbers = new Set<string>();
  /** The resources that the conversion has looked for or written, as `Type/id`. */
  readonly keys = new Set<string>();
  /** The types of which it needs every resource. */
  readonly types = new Set<string>();
  /** The last version of each resource that it has written. */
  readonly written = new Map<string, Resource>();
  /** Whether no part is enough, as when a message revises a result by its container, which only the originals name. */
  isWholeChart = false;

  constructor(messages: readonly PatientMessage[] = []) {
    for (const message of messages) this.add(message);
  }

  add(message: PatientMessage): void {
    for (const number of orderNumbers(message)) this.numbers.add(number);
    this.isWholeChart ||= revisesByContainer(message);
  }

  /** A draft that reports here what is asked of it. */
  draft(...init: ConstructorParameters<typeof ChartDraft>): ChartDraft {
    return new WatchedDraft(this, ...init);
  }

  /** Whether this is a report that one of the messages may continue. */
  continues({ resourceType, identifier }: Resource): boolean {
    return (
      resourceType === 'DiagnosticReport' &&
      valuesOf(objectsOf(identifier)).some((one) => this.numbers.has(one))
    );
  }
}

class WatchedDraft extends ChartDraft {
  readonly #concern: Concern;

  constructor(concern: Concern, ...init: ConstructorParameters<typeof ChartDraft>) {
    super(...init);
    this.#concern = concern;
  }

  override get(key: string): Resource | undefined {
    this.#concern.keys.add(key);
    return super.get(key);
  }

  override before(key: string): Resource | undefined {
    this.#concern.keys.add(key);
    return super.before(key);
  }

  override stored(type: string): Resource[] {
    if (!ORDER_TYPES.has(type)) this.#concern.types.add(type);
    return super.stored(type);
  }

  override put(resource: Resource): void {
    this.#concern.keys.add(keyOf(resource));
    this.#concern.written.set(keyOf(resource), resource);
    super.put(resource);
  }
}

const revisesByContainer = ({ orders }: PatientMessage): boolean =>
  orders
    .flatMap((order) => (order.container === undefined ? [] : [order, ...order.results]))
    .some(({ status }) => status === 'corrected' || status === 'cancelled' || status === 'entered-in-error');

const orderNumbers = ({ orders, updates }: PatientMessage): string[] =>
  [...orders, ...updates].flatMap(({ key, nextKey, elements, parentNumbers }) => [
    key,
    nextKey,
    ...valuesOf([...objectsOf(elements['identifier']), ...parentNumbers]),
  ]);

const valuesOf = (identifiers: readonly JsonObject[]): string[] =>
  identifiers.flatMap(({ value }) => textOf(value) ?? []);
