/** The scope of a share: which categories it covers in which months. */
import type { CompartmentName, GrantCondition } from '#crypto';

/** One category in one month, whatever the generation of its keys. */
export type CategoryMonth = Pick<CompartmentName, 'category' | 'period'>;

/** The value of the field `history` in the terms of a share whose issuer chose all months. */
export const WHOLE_HISTORY = 'whole';

export const expandScope = (scope: GrantCondition): CategoryMonth[] =>
  scope.flatMap(({ categories, months }) =>
    categories.flatMap((category) => months.map((period) => ({ category, period }))),
  );

/** Names each category once, together with the others that have the same months. */
export function scopeOf(places: readonly CategoryMonth[]): GrantCondition {
  const each = [...Map.groupBy(places, ({ category }) => category)].map(([category, own]) => ({
    category,
    months: [...new Set(own.map(({ period }) => period))].toSorted(),
  }));
  return [...Map.groupBy(each, ({ months }) => months.join()).values()].map((same) => ({
    categories: same.map(({ category }) => category),
    months: same[0]?.months ?? [],
  }));
}

/** Packs compartments into scopes of at most `sizeMax`. The generations of a month stay together, so that each part is whole. */
export function splitScope(names: readonly CompartmentName[], sizeMax: number): GrantCondition[] {
  const parts: CompartmentName[][] = [];
  for (const generations of Map.groupBy(names, ({ category, period }) => `${category}/${period}`).values()) {
    const part = parts.find(({ length }) => length + generations.length <= sizeMax);
    if (part === undefined) parts.push(generations);
    else part.push(...generations);
  }
  return parts.map(scopeOf);
}

/** Whether each of the named categories is shared in each of the named months. */
export function isAllShared(
  shared: readonly CategoryMonth[],
  named: { readonly categories?: readonly string[]; readonly months?: readonly string[] },
): boolean {
  const byCategory = Map.groupBy(shared, ({ category }) => category);
  return (named.categories ?? [...byCategory.keys()]).every((category) => {
    const periods = new Set(byCategory.get(category)?.map(({ period }) => period));
    return periods.size > 0 && (named.months ?? []).every((month) => periods.has(month));
  });
}
