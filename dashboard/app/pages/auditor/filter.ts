import type { EventFilter, EventGroup } from '../../worker/auditor/events.ts';

export const FILTER_GROUPS = [
  'people',
  'care',
  'records',
  'sharing',
  'access',
  'emergency',
  'evidence',
] as const;
const DAY_MS = 24 * 3_600_000;

/** What a person typed: days as `YYYY-MM-DD`, empty where nothing was. */
export interface FilterForm {
  groups: EventGroup[];
  concerning: string;
  /** Who it is, where a patient was looked for by name. */
  name: string;
  isSigner: boolean;
  institution: string;
  from: string;
  to: string;
}

const emptyForm: FilterForm = {
  groups: [],
  concerning: '',
  name: '',
  isSigner: false,
  institution: '',
  from: '',
  to: '',
};

let stashedForm = emptyForm;

/** From the events to their export, and not in the address: it may have a name. */
export const stashFilterForm = (form: FilterForm): void => void (stashedForm = form);

export function takeStashedFilterForm(): FilterForm {
  const form = stashedForm;
  stashedForm = emptyForm;
  return form;
}

/** Of an address that leads to the events of one person. */
export function filterFormFromQuery(search: string): FilterForm {
  const asked = new URLSearchParams(search);
  return { ...emptyForm, concerning: asked.get('concerning') ?? '', isSigner: asked.has('signer') };
}

/** Days begin and end in the reader's own zone; the last day counts in whole. */
export function toEventFilter({
  groups,
  concerning,
  isSigner,
  institution,
  from,
  to,
}: FilterForm): EventFilter {
  const day = (text: string): number | null => (text === '' ? null : new Date(`${text}T00:00`).getTime());
  const last = day(to);
  return {
    groups,
    concerning,
    isSigner,
    institution,
    fromMs: day(from),
    toMs: last === null ? null : last + DAY_MS,
  };
}
