/** The purposes of a grant that the pages can display, as HL7 v3-ActReason codes. */
export const PURPOSES = ['TREAT', 'ETREAT', 'BTG', 'HRESCH', 'PATRQT', 'FAMRQT', 'HTEST'] as const;
export type PurposeCode = (typeof PURPOSES)[number];

/** A study, as named in a grant. */
export interface Study {
  /** The protocol number registered with the ethics committee. */
  readonly protocol: string;
  readonly title: string;
}

export interface Purpose {
  readonly code: PurposeCode;
  /** Only for HRESCH; null if the text names no study. */
  readonly study: Study | null;
}

const RESEARCH = 'HRESCH';
const PROTOCOL = /^(?=[^ ]*\d)[A-Z0-9][A-Za-z0-9./-]{2,39}$/;
/** Maximum length of a study's title in a purpose; a grant's terms have room for little more. */
export const STUDY_TITLE_LENGTH_MAX = 80;

/**
 * Whether a text is a valid protocol number: letters, digits and `-./`, with at least one digit and no space.
 */
export const isProtocol = (text: string): boolean => PROTOCOL.test(text);

/**
 * The purpose text of a research grant, e.g. `HRESCH PHR-2026-014 Night-time heart rate`.
 *
 * @throws RangeError if the protocol number is invalid or the title is too long
 */
export function studyPurpose({ protocol, title }: Study): string {
  if (!isProtocol(protocol) || title.length > STUDY_TITLE_LENGTH_MAX) throw new RangeError('study');
  return `${RESEARCH} ${protocol} ${title}`.trim();
}

/**
 * Parses the purpose of a grant, or the start of a request; undefined if it does not start with a known code.
 */
export function purposeOf(text: string): Purpose | undefined {
  const [first = '', protocol = '', ...title] = text.trim().split(' ');
  const code = PURPOSES.find((known) => known === first);
  if (code === undefined) return undefined;
  if (code !== RESEARCH || !isProtocol(protocol)) return { code, study: null };
  return { code, study: { protocol, title: title.join(' ').slice(0, STUDY_TITLE_LENGTH_MAX) } };
}
