import { RECORDS_ERROR_TEXTS } from '#client/clinical';
import { errorFor } from '#node/api/client-error.ts';
import { CLIENT_ERROR_REASONS, type SdkReason } from '#node/api/client-error-reasons.ts';
import { CLIENT_ERROR_TEXTS } from '#node/api/client-texts.ts';
import { ERROR_TEXTS } from '#node/api/error-texts.ts';
import { DASHBOARD_ERROR_TEXTS } from './dashboard-texts.ts';
import { GATEWAY_ERROR_TEXTS } from './gateway-texts.ts';
import { LEDGER_ERROR_TEXTS, LEDGER_REFUSAL_TEXTS } from '#node/api/ledger-texts.ts';
import type { ErrorHelp } from '#node/api/error-help.ts';
import { NODE_ERROR_TEXTS, SYSTEM_ERROR_TEXTS } from './node-texts.ts';
import {
  CLI_ERROR_TEXTS,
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
  /** Where users or programs encounter these codes. */
  readonly about: string;
  /** The text that says what is unaffected, shared by all codes of the group. */
  readonly safe: string;
  readonly texts: Readonly<Record<string, ErrorHelp>>;
}

const UNCHANGED = 'Nothing was changed.';
const ON_DISK = 'The other institutions also hold every committed block.';

/** Every package except the API. If two share a code, "phr explain" uses the first. */
export const ERROR_GROUPS: readonly ErrorGroup[] = [
  {
    name: 'Command line',
    about: 'These errors come from the `phr` program itself.',
    safe: UNCHANGED,
    texts: CLI_ERROR_TEXTS,
  },
  {
    name: 'Client',
    about: 'The SDK throws these as a `ClientError`.',
    // A call can fail after the node has received its transaction, so this text does not promise that nothing
    // changed.
    safe: 'Each transaction takes effect completely or not at all. A write that fails may still have been committed.',
    texts: CLIENT_ERROR_TEXTS,
  },
  {
    name: 'Ledger',
    about: 'These codes appear in `facts.refusal` of a `refused-by-ledger` error.',
    safe: 'The transaction has no effect, and earlier ones are not affected.',
    texts: LEDGER_REFUSAL_TEXTS,
  },
  {
    name: 'Proofs',
    about: 'These errors mean that data is malformed or failed verification.',
    safe: 'The data that failed the check was not used.',
    texts: LEDGER_ERROR_TEXTS,
  },
  {
    name: 'Identity',
    about: 'These codes appear in the `refusals` of `POST /identity/evaluations`.',
    safe: UNCHANGED,
    texts: IDENTITY_ERROR_TEXTS,
  },
  {
    name: 'Proxy',
    about:
      'A node that refuses to help decrypt a record returns one of these codes in the `refusals` of `POST /conversions`, `POST /releases` and `POST /key-answers`.',
    safe: 'The record stays encrypted, and the ledger is not affected.',
    texts: PROXY_ERROR_TEXTS,
  },
  {
    name: 'Network',
    about: 'These errors occur in communication between nodes.',
    safe: 'Committed blocks and stored records are not affected.',
    texts: NETWORK_ERROR_TEXTS,
  },
  {
    name: 'Storage',
    about: 'These errors come from a node’s disk storage.',
    safe: ON_DISK,
    texts: STORAGE_ERROR_TEXTS,
  },
  {
    name: 'Node',
    about: 'When a node cannot start or has to stop, `phr start` prints one of these codes and exits with 1.',
    safe: ON_DISK,
    texts: NODE_ERROR_TEXTS,
  },
  {
    name: 'Dashboard',
    about: 'These errors explain why a node does not serve its pages.',
    safe: ON_DISK,
    texts: DASHBOARD_ERROR_TEXTS,
  },
  {
    name: 'Operating system',
    about: 'These are Node.js system error codes.',
    safe: ON_DISK,
    texts: SYSTEM_ERROR_TEXTS,
  },
  {
    name: 'Gateway',
    about: '`phr gateway` returns these codes to devices, or fails with them.',
    safe: 'Accepted readings are on the gateway’s disk, encrypted, and are sent exactly once.',
    texts: GATEWAY_ERROR_TEXTS,
  },
  {
    name: 'Records',
    about: 'These errors end an import. Skipped entries are reported separately, by line.',
    safe: 'Records that were already uploaded are kept, and the file is unchanged.',
    texts: RECORDS_ERROR_TEXTS,
  },
  {
    name: 'Cryptography',
    about: 'These errors concern keys and encrypted data.',
    safe: UNCHANGED,
    texts: CRYPTO_ERROR_TEXTS,
  },
];

/** Every code. If two packages share one, the package closest to the user wins. */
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

/** Explains the `reason` of a `ClientError`. The advice for its code may not fit, so it is only referred to. */
export function explainSdkReason(reason: string): ErrorExplanation | undefined {
  if (!Object.hasOwn(CLIENT_ERROR_REASONS, reason)) return undefined;
  const { code, message } = errorFor(reason as SdkReason);
  const general = explainErrorCode(code);
  const action = `See "phr explain ${code}" for general advice.`;
  return general && { ...general, meaning: message.replace(`${code}: `, ''), action };
}
