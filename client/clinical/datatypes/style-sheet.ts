/** Reads the few CSS properties that change the meaning of a letter's text. */

interface Style {
  readonly isStruck?: boolean;
  readonly isRaised?: boolean;
  readonly isBlock?: boolean;
  readonly font?: string;
}

/** A rule with its selector split into simple selectors, such as `td`, `.old` and `#plan`. */
interface Rule {
  readonly own: readonly string[];
  readonly ancestors: readonly string[];
  readonly specificity: number;
  readonly position: number;
  readonly style: Style;
}

/** These two limits bound the work for each element. */
const RULES_PER_SELECTOR_MAX = 32;
const SELECTOR_PARTS_MAX = 12;
/** Elements that a browser supplies where the markup has none. */
const IMPLIED = /^(?:html|body|tbody)$/;
/** Matches the family in `font-family`, or after the size in `font`. */
const FONT_FAMILY =
  /(?<!-)font(?:-family\s*:(?!\s*inherit)|\s*:[^;"',]{0,60}\d(?:p[tx]|r?em|%)(?:\/[\w.%]+)?\s)([^;]+)/i;

function parseStyle(declarations: string): Style {
  const align = /vertical-align\s*:\s*(\w+)/i.exec(declarations)?.[1];
  const display = /display\s*:\s*(\w+)/i.exec(declarations)?.[1];
  const font = FONT_FAMILY.exec(declarations)?.[1];
  return {
    ...(/text-decoration(?:-line)?\s*:\s*(?:none|underline)/i.test(declarations) && { isStruck: false }),
    // Word writes `text-line-through: none` for text that is not struck out.
    ...(/line-through(?!\s*:\s*none)/i.test(declarations) && { isStruck: true }),
    ...(align !== undefined && { isRaised: /super/i.test(align) }),
    ...(display !== undefined && { isBlock: /block/i.test(display) }),
    ...(font !== undefined && { font }),
  };
}

const simpleSelectors = (compound: string): string[] =>
  compound.replace(/^\w+/, (tag) => tag.toLowerCase()).split(/(?=[.#])/);

/** Matches tags, classes and ids, of an element and of its ancestors in any order. Other selectors match nothing. */
export class StyleSheet {
  /** The rules by their last simple selector. */
  readonly #rules = new Map<string, Rule[]>();
  /** The number of open elements that each simple selector matches. */
  readonly #open = new Map<string, number>();
  #position = 0;

  add(css: string): void {
    for (const rule of css.replaceAll(/<!--|\/\*.*?(?:\*\/|$)/gs, '').split('}')) {
      const [declarations = '', head = ''] = rule.split('{').toReversed();
      const style = parseStyle(declarations);
      // A statement such as `@import` may precede the selectors.
      const selectors = head.slice(head.lastIndexOf(';') + 1).split(',');
      if (Object.keys(style).length > 0) for (const selector of selectors) this.#addRule(selector, style);
    }
  }

  /** Enters the element that has these simple selectors, and returns its style. */
  open(selectors: ReadonlySet<string>, inline: string): Style {
    const rules = [...selectors]
      .flatMap((one) => this.#rules.get(one) ?? [])
      .filter(({ own }) => own.every((one) => selectors.has(one)))
      .filter(({ ancestors }) => ancestors.every((one) => (this.#open.get(one) ?? 0) > 0))
      .toSorted((a, b) => a.specificity - b.specificity || a.position - b.position);
    for (const one of selectors) this.#open.set(one, (this.#open.get(one) ?? 0) + 1);
    const style: Style = {};
    for (const rule of rules) Object.assign(style, rule.style);
    return inline === '' ? style : { ...style, ...parseStyle(inline) };
  }

  close(selectors: Iterable<string>): void {
    for (const one of selectors) this.#open.set(one, (this.#open.get(one) ?? 1) - 1);
  }

  #addRule(selector: string, style: Style): void {
    const compounds = selector
      .trim()
      .split(/[\s>]+/)
      .map(simpleSelectors);
    const parts = compounds.flat();
    const key = parts.at(-1) ?? '';
    const rules = this.#rules.get(key) ?? [];
    if (parts.length > SELECTOR_PARTS_MAX || rules.length === RULES_PER_SELECTOR_MAX) return;
    this.#position += 1;
    rules.push({
      own: compounds.at(-1) ?? [],
      ancestors: compounds
        .slice(0, -1)
        .flat()
        .filter((one) => !IMPLIED.test(one)),
      specificity: parts.reduce(
        (sum, [first]) => sum + (first === '#' ? 10_000 : first === '.' ? 100 : 1),
        0,
      ),
      position: this.#position,
      style,
    });
    this.#rules.set(key, rules);
  }
}
