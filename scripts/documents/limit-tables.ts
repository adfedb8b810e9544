/** The tables of limits in docs/reference/NODE.md, with the values that the code enforces. */
import { HOUR_MS, MINUTE_MS } from '#base';
import { FILE_BYTES_MAX, JSON_BODY_BYTES_MAX, STORE_REQUEST_BYTES_MAX } from '#client/sdk';
import { BUNDLE_BYTES_MAX, BUNDLE_ENTRIES_MAX, RESOURCE_BYTES_MAX } from '#client/clinical';
import { PENDING_UPLOAD_BYTES_MAX, PENDING_UPLOAD_TTL_MS } from '#node/retention/pending-uploads.ts';
import { DISK_RESERVE_BYTES } from '#storage';
import { PASSPHRASE_LENGTH_MIN } from '../../dashboard/app/pages/public/passphrase-quality.ts';
import { INLINE_DOCUMENT_BYTES_MAX } from '../../client/sdk/records/files/documents.ts';
import { DEFAULT_LIMITS as LIMITS } from '../../dashboard/options.ts';
import { TRUSTED_RATE_FACTOR } from '../../dashboard/security/rate-limits.ts';
import { anonymousStreamLimits } from '../../dashboard/security/stream-quota.ts';
import { CHALLENGE_LIFETIME_MS } from '../../dashboard/security/challenges.ts';
import { PASSPHRASE_POOLS, PASSPHRASE_SHARES } from '../../dashboard/security/passphrase-budget.ts';
import { SESSION_ABSOLUTE_MS, SESSION_IDLE_MS } from '../../dashboard/security/sessions.ts';
import { markdownTable } from './markdown.ts';

const seconds = (ms: number): string => `${ms / 1000} seconds`;
const minutes = (ms: number): string => `${ms / MINUTE_MS} minutes`;
const hours = (ms: number): string => `${ms / HOUR_MS} hours`;
const mebibytes = (bytes: number): string => `${bytes / 2 ** 20} MiB`;
const rate = ({ perSecond, burst }: { perSecond: number; burst: number }): string =>
  `${perSecond} a second, in bursts of ${burst}`;
const hourlyRate = ({ perSecond, burst }: { perSecond: number; burst: number }): string =>
  `${Math.round(perSecond * 3600)} an hour, in bursts of ${burst}`;

const ANONYMOUS_STREAMS = anonymousStreamLimits(LIMITS.streamsMax);

const PASSPHRASE_ROWS = (
  [
    [
      'from known browsers',
      PASSPHRASE_POOLS.known,
      'an approved account signed in there in the last 90 days',
    ],
    ['from the known browsers of one account', PASSPHRASE_SHARES.account, 'further ones count by address'],
    [
      'from trusted networks',
      PASSPHRASE_POOLS.trusted,
      '`api.trustedNetworks` and loopback; further ones count by address',
    ],
    ['from everybody else', PASSPHRASE_POOLS.strangers, 'shared under the next three limits'],
    ['per IPv4 address or IPv6 /64', PASSPHRASE_SHARES.address, 'one connection'],
    ['per IPv4 /24 or IPv6 /48', PASSPHRASE_SHARES.site, 'one site'],
    ['per IPv4 /16 or IPv6 /32', PASSPHRASE_SHARES.provider, 'one provider'],
    ['for upgrading old accounts', PASSPHRASE_POOLS.upgrades, 'one for each passphrase in the first format'],
  ] as const
).map(([who, limit, why]) => [`passphrase checks ${who}`, hourlyRate(limit), why]);

export function sessionTable(): string {
  return markdownTable(
    ['limit', 'value', 'why'],
    [
      [
        'idle time before a session ends',
        minutes(SESSION_IDLE_MS),
        'ward computers are shared; NIST SP 800-63B allows 30 minutes at its second level',
      ],
      ['total length of a session', hours(SESSION_ABSOLUTE_MS), 'one shift, as in NIST SP 800-63B'],
      [
        'idle time before a page locks and wipes its keys',
        '10 minutes',
        'the lock also ends the session; work continues after an unlock',
      ],
      [
        'sessions per account',
        String(LIMITS.sessionsPerAccountMax),
        'allows several devices; the least recently used session ends',
      ],
      ['lifetime of a sign-in challenge', seconds(CHALLENGE_LIFETIME_MS), 'each can be used once'],
      ['shortest passphrase', `${PASSPHRASE_LENGTH_MIN} characters`, 'common words are refused too'],
      [
        'sign-ins, challenges and unlocks per address',
        rate(LIMITS.signInRate),
        'each guess of a passphrase also costs one Argon2id computation',
      ],
      ...PASSPHRASE_ROWS,
      ['registrations per address', rate(LIMITS.registrationRate), 'registering needs no account'],
      ['requests per account', rate(LIMITS.accountRate), 'counted separately from addresses'],
      ['requests per address', rate(LIMITS.addressRate), 'so a stranger cannot lock out a signed-in user'],
      [
        'sign-ins, registrations and requests per address in `api.trustedNetworks`',
        `${TRUSTED_RATE_FACTOR} times the rates above`,
        'a whole hospital may share one address',
      ],
    ],
  );
}

export function sizeTable(): string {
  return markdownTable(
    ['limit', 'value', 'notes'],
    [
      [
        'a document shown in the page',
        `${INLINE_DOCUMENT_BYTES_MAX / 1e6} MB`,
        'PDF, PNG, JPEG, GIF, WebP or plain text; encrypted in the browser and never opened by a node',
      ],
      [
        'a file',
        `${(FILE_BYTES_MAX + 1) / 2 ** 30} GiB`,
        'any type; encrypted in parts of 15 MiB; can be downloaded but is never shown',
      ],
      [
        'unfinished uploads per person',
        mebibytes(PENDING_UPLOAD_BYTES_MAX),
        `507 beyond this; blocks that belong to no committed record are deleted after ${hours(PENDING_UPLOAD_TTL_MS)}, unless the node signed a receipt for them`,
      ],
      [
        'free disk space kept in reserve',
        mebibytes(DISK_RESERVE_BYTES),
        'below this the node refuses uploads (507), so that ledger and journal can still be written',
      ],
      [
        'the content of a sealed record',
        '64 MiB',
        'any type; a node sees only ciphertext and cannot scan for malware',
      ],
      [
        'an imported FHIR bundle',
        `${mebibytes(BUNDLE_BYTES_MAX)}, ${BUNDLE_ENTRIES_MAX.toLocaleString('en')} entries`,
        'Our own exports, FHIR NDJSON, Apple Health exports and tables are streamed and have no such limit',
      ],
      ['one resource in an import', mebibytes(RESOURCE_BYTES_MAX), 'a longer line is left out and reported'],
      ['a JSON request to the API', `${JSON_BODY_BYTES_MAX / 1024} KiB`, 'application/json in UTF-8'],
      ['blocks stored by one request', mebibytes(STORE_REQUEST_BYTES_MAX), 'application/vnd.ipld.dag-cbor'],
      [
        'request bodies in flight',
        mebibytes(LIMITS.bodyBytesInFlightMax),
        'all requests together; 503 beyond this',
      ],
      [
        'event streams of approved accounts',
        `${LIMITS.streamsMax}, and ${LIMITS.streamsPerAccountMax} per account`,
        '`api.streamsMax`; one for each open browser; 503 beyond this, and the page polls every 2 seconds',
      ],
      [
        'other event streams, such as sign-in pages',
        `${ANONYMOUS_STREAMS.total}, and ${ANONYMOUS_STREAMS.perAddress} per address`,
        'a half and an eighth of `api.streamsMax`, counted separately; no limit per address in `api.trustedNetworks`',
      ],
      [
        'connections',
        String(LIMITS.connectionsMax),
        'grows by three for each stream in `api.streamsMax`; the limit on open files (`ulimit -Hn`) must be higher',
      ],
      [
        'duration of an expensive call',
        seconds(LIMITS.serviceTimeoutMs),
        'conversions, releases, identity checks and uploads; each needs an active account and counts towards its rate',
      ],
    ],
  );
}
