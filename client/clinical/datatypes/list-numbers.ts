/** Numbers the items of ordered lists, by HTML's attributes or CDA's. */

type Attributes = (name: string) => string;

const ROMAN_ONES = ['', 'i', 'ii', 'iii', 'iv', 'v', 'vi', 'vii', 'viii', 'ix'];

export class ListNumbers {
  /** The open lists; undefined for one without numbers. */
  readonly #lists: ({ next: number; readonly style: string } | undefined)[] = [];
  #label = '';

  open(name: string, said: Attributes): void {
    const list = this.#lists.at(-1);
    if (name === 'list') {
      const opened = { next: integerIn(said('start')) ?? 1, style: said('type') || said('styleCode') };
      this.#lists.push(said('listType') === 'ordered' ? opened : undefined);
    } else if (name === 'item' && list) {
      const number = integerIn(said('value')) ?? list.next;
      list.next = number + 1;
      // With a full stop, "1. 5 mg" could be read as a dose.
      this.#label += `(${numeral(number, list.style)}) `;
    }
  }

  close(name: string): void {
    if (name === 'list') this.#lists.pop();
    else if (name === 'item') this.#label = '';
  }

  /** The label for an item's first text, and '' for any later one. */
  take(): string {
    const label = this.#label;
    this.#label = '';
    return label;
  }
}

const integerIn = (text: string): number | undefined => (/^\d{1,6}$/.test(text) ? Number(text) : undefined);

function numeral(number: number, style: string): string {
  const text =
    number < 1 || number > 26
      ? String(number)
      : /^a$|alpha/i.test(style)
        ? (number + 9).toString(36)
        : /^i$|roman/i.test(style)
          ? 'x'.repeat(Math.floor(number / 10)) + ROMAN_ONES[number % 10]
          : String(number);
  return /^[AI]$|Big/.test(style) ? text.toUpperCase() : text;
}
