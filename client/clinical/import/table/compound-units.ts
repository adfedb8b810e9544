/** Units that people write in two parts, `11 st 3 lb`: the smaller one, and how many of it make the larger. */
const PARTS: Readonly<Record<string, readonly [string, number]>> = {
  '[stone_av]': ['[lb_av]', 14],
  '[lb_av]': ['[oz_av]', 16],
  '[ft_i]': ['[in_i]', 12],
};
/** The unit in which people write what is left of a whole number of this one; undefined when they do not. */
export const minorUnit = (ucum: string): readonly [string, number] | undefined =>
  Object.hasOwn(PARTS, ucum) ? PARTS[ucum] : undefined;
