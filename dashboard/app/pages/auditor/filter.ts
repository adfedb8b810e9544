import { session } from '../../state/session.ts';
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

/** The filter as typed: dates are `YYYY-MM-DD`, and blank fields are empty strings. */
export interface FilterForm {
  groups: EventGroup[];
  concerning: string;
  /** The patient's name, if the user searched by name. */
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

// The export page may fail to load, and somebody else may sign in next.
session.subscribe(({ kind }) => {
  if (kind !== 'signed-in') stashedForm = emptyForm;
});

/**
 * Passes the filter from the events page to the export in memory, because a name must not appear in the URL.
 */
export const stashFilterForm = (form: FilterForm): void => void (stashedForm = form);

export function takeStashedFilterForm(): FilterForm {
  const form = stashedForm;
  stashedForm = emptyForm;
  return form;
}

/** Reads the filter from a URL that links to one person's events. */
export function filterFormFromQuery(search: string): FilterForm {
  const asked = new URLSearchParams(search);
  return { ...emptyForm, concerning: asked.get('concerning') ?? '', isSigner: asked.has('signer') };
}

/** Days are in the user's time zone, and the last day is included in full. */
export function toEventFilter({
  groups,
  concerning,
  isSigner,
  institution,
  from,
  to,
}: FilterForm): EventFilter {
  const startOf = (date: string, daysLater = 0): number | null => {
    const [year = 0, month = 1, day = 1] = date.split('-').map(Number);
    return date === '' ? null : new Date(year, month - 1, day + daysLater).getTime();
  };
  return {
    groups,
    concerning,
    isSigner,
    institution,
    fromMs: startOf(from),
    toMs: startOf(to, 1),
  };
}
