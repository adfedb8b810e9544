/**
 * Delta debugging: removes ever smaller runs of items, from the end, until no single item can go.
 * @param items returns the shortest list that has failed so far
 * @param attempt tries a shorter list, and says whether it still fails
 * @param keptAtEnd the number of items at the end that stay
 */
export async function withoutNeedless<Item>(
  items: () => readonly Item[],
  attempt: (fewer: Item[]) => Promise<boolean>,
  keptAtEnd = 0,
): Promise<void> {
  const last = (): number => items().length - keptAtEnd;
  for (
    let size = Math.ceil(items().length / 4), isShorter = true;
    size > 1 || isShorter;
    size = Math.ceil(size / 2)
  ) {
    isShorter = size > 1;
    for (let end = last(); end > 0; end = Math.min(end - size, last())) {
      const start = Math.max(0, end - size);
      if (await attempt(items().toSpliced(start, end - start))) isShorter = true;
    }
  }
}
