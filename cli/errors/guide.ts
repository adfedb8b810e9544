import { ERROR_TEXTS } from '#node/services/error-texts.ts';
import { DASHBOARD_ERROR_TEXTS } from './dashboard-texts.ts';
import { GATEWAY_ERROR_TEXTS } from './gateway-texts.ts';
import { LEDGER_ERROR_TEXTS, LEDGER_REFUSAL_TEXTS } from './ledger-texts.ts';
import type { ErrorHelp } from './error-help.ts';
import { NODE_ERROR_TEXTS, SYSTEM_ERROR_TEXTS } from './node-texts.ts';
import { RECORDS_ERROR_TEXTS } from './clinical-texts.ts';
import {
  CLI_ERROR_TEXTS,
  CLIENT_ERROR_TEXTS,
  CRYPTO_ERROR_TEXTS,
  IDENTITY_ERROR_TEXTS,
  NETWORK_ERROR_TEXTS,
  PROXY_ERROR_TEXTS,
  STORAGE_ERROR_TEXTS,
} from './package-texts.ts';

export interface ErrorExplanation {
  meaning: string;
  safe: string;
  action: string;
}

/** The codes of one package. */
interface ErrorGroup {
  readonly name: string;
  /** Where a person or a program meets these codes. */
  readonly about: string;
  /** What is safe whatever the code. */
  readonly safe: string;
  readonly texts: Readonly<Record<string, ErrorHelp>>;
}

const NOTHING_SENT = 'Nothing was changed.';
const ON_DISK = 'Agreed blocks are on the other institutions’ disks as well.';

/** Every package but the API. Where two share a code, "phr explain" says what the first of them means. */
export const ERROR_GROUPS: readonly ErrorGroup[] = [
  { name: 'Command line', about: 'Of "phr" itself.', safe: NOTHING_SENT, texts: CLI_ERROR_TEXTS },
  {
    name: 'Client',
    about: '`ClientError`, on the person’s own device.',
    safe: NOTHING_SENT,
    texts: CLIENT_ERROR_TEXTS,
  },
  {
    name: 'Ledger',
    about: 'Why the ledger refuses a transaction: the fact `refusal` of `refused-by-ledger`.',
    safe: 'The transaction has no effect. Everything agreed before stays.',
    texts: LEDGER_REFUSAL_TEXTS,
  },
  {
    name: 'Proofs',
    about: 'Bytes that are not what they claim to be.',
    safe: NOTHING_SENT,
    texts: LEDGER_ERROR_TEXTS,
  },
  {
    name: 'Identity',
    about: 'Why an institution did not answer about an identity: `refusals` of `POST /identity/evaluations`.',
    safe: NOTHING_SENT,
    texts: IDENTITY_ERROR_TEXTS,
  },
  {
    name: 'Proxy',
    about:
      'Why an institution does not help to open a shared record: `refusals` of `POST /conversions`, `POST /releases` and `POST /key-answers`.',
    safe: 'The record stays encrypted, and what was agreed stays agreed.',
    texts: PROXY_ERROR_TEXTS,
  },
  { name: 'Network', about: 'Between nodes.', safe: NOTHING_SENT, texts: NETWORK_ERROR_TEXTS },
  { name: 'Storage', about: 'On the disk of a node.', safe: ON_DISK, texts: STORAGE_ERROR_TEXTS },
  {
    name: 'Node',
    about: 'Why a node does not start, or stops by itself: the last line of "phr start", with exit code 1.',
    safe: ON_DISK,
    texts: NODE_ERROR_TEXTS,
  },
  {
    name: 'Dashboard',
    about: 'Why a node does not serve its pages.',
    safe: ON_DISK,
    texts: DASHBOARD_ERROR_TEXTS,
  },
  { name: 'Operating system', about: 'Codes of Node.js.', safe: ON_DISK, texts: SYSTEM_ERROR_TEXTS },
  {
    name: 'Gateway',
    about: 'What "phr gateway" answers a device, or fails with.',
    safe: 'What the gateway has accepted is on its disk, encrypted, and goes out once.',
    texts: GATEWAY_ERROR_TEXTS,
  },
  {
    name: 'Records',
    about: 'Why an import ends. What it leaves out, it reports line by line.',
    safe: 'What was uploaded before stays; the file was not changed.',
    texts: RECORDS_ERROR_TEXTS,
  },
  { name: 'Cryptography', about: 'Keys and encrypted bytes.', safe: NOTHING_SENT, texts: CRYPTO_ERROR_TEXTS },
];

/** Every code. Where two packages share one, the one nearest to the person wins. */
const ERROR_GUIDE: Readonly<Record<string, ErrorExplanation>> = {
  ...Object.fromEntries(
    ERROR_GROUPS.toReversed().flatMap(({ texts, safe }) =>
      Object.entries(texts).map(([code, [meaning, action]]) => [code, { meaning, safe, action }]),
    ),
  ),
  ...Object.fromEntries(
    Object.entries(ERROR_TEXTS).map(([code, { message, safe, action }]) => [
      code,
      { meaning: message, safe, action },
    ]),
  ),
};

export const EXPLAINED_ERROR_CODES = Object.keys(ERROR_GUIDE).toSorted();

export function explainErrorCode(code: string): ErrorExplanation | undefined {
  return Object.hasOwn(ERROR_GUIDE, code) ? ERROR_GUIDE[code] : undefined;
}
