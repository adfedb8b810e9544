/** Every error code that a service can return. */
export const SERVICE_ERROR_CODES = [
  'malformed',
  'too-large',
  'unauthorized',
  'forbidden',
  'not-found',
  'rate-limited',
  'refused-by-ledger',
  'no-quorum',
  'not-committed-in-time',
  'mempool-full',
  'storage-full',
  'quota-reached',
  'not-enough-holders',
  'block-unavailable',
  'not-enough-proxies',
  'unavailable',
  'internal',
] as const;
export type ServiceErrorCode = (typeof SERVICE_ERROR_CODES)[number];

/** Errors that the HTTP layer raises itself, rather than a service. */
export const HTTP_ERROR_CODES = [
  'host-refused',
  'origin-refused',
  'media-type-refused',
  'method-refused',
  'sessions-full',
  'streams-full',
  'second-factor-required',
  'provider-required',
  'provider-refused',
  'provider-elsewhere',
  'provider-unavailable',
  'provider-sign-in-failed',
  'wrap-refused',
] as const;
export type HttpErrorCode = (typeof HTTP_ERROR_CODES)[number];

/** Every possible `error.code` in an API response. */
export const API_ERROR_CODES = [...SERVICE_ERROR_CODES, ...HTTP_ERROR_CODES] as const;
export type ApiErrorCode = ServiceErrorCode | HttpErrorCode;

/** The user-facing text of an error. It never contains data from the request. */
export interface ErrorText {
  /** The HTTP status of the answer. */
  readonly status: number;
  /** Describes what went wrong. */
  readonly message: string;
  /** Tells the user what the error did not affect. */
  readonly safe: string;
  /** The suggested next step for the user. */
  readonly action: string;
}

/**
 * This text refers only to the request, because the command that sent it may have completed earlier steps.
 */
const UNCHANGED = 'This request changed nothing.';

const SERVICE_TEXTS: Record<ServiceErrorCode, ErrorText> = {
  malformed: {
    status: 400,
    message: 'The request is not valid for this endpoint.',
    safe: UNCHANGED,
    action:
      'Compare the request with /api/v1/openapi.json. The facts name the first field that is wrong. If phr or a page sent it, program and node may have different versions.',
  },
  'too-large': {
    status: 413,
    message: 'The request is too large for this endpoint.',
    safe: UNCHANGED,
    action: 'Send it in smaller parts. The facts name the limit in bytes.',
  },
  unauthorized: {
    status: 401,
    message: 'You are not signed in, or your session has ended.',
    safe: 'Your keys and records are not affected. Sessions end after 15 minutes without use and after 12 hours.',
    action: 'Sign in again and repeat the request.',
  },
  forbidden: {
    status: 403,
    message: 'This account does not have permission to do this.',
    safe: UNCHANGED,
    action:
      'If the facts name a state of the account (pending, refused, suspended, revoked), ask the administrator of your institution. If they give the reason `outside-scope`, the request asked about other people, which only active professionals may do. A transaction must be sent from the session of the account that signed it.',
  },
  'not-found': {
    status: 404,
    message: 'The requested item was not found.',
    safe: UNCHANGED,
    action: 'Check the address. If you asked for a recent block, wait until this node has caught up.',
  },
  'rate-limited': {
    status: 429,
    message: 'Too many requests in a short time.',
    safe: `${UNCHANGED} Anonymous requests do not count towards a signed-in account’s limit.`,
    action: 'Wait as long as the Retry-After header says, then try again.',
  },
  'refused-by-ledger': {
    status: 422,
    message: 'The ledger rejected this transaction.',
    safe: 'The transaction has no effect, now or later, unless it is signed and sent again.',
    action: 'The fact `refusal` names the rule; docs/ERRORS.md explains each rule.',
  },
  'no-quorum': {
    status: 503,
    message: 'Too few institutions are reachable to commit changes.',
    safe: 'What this node already has can still be read.',
    action: 'Try again when more institutions are back. The network status page shows which are missing.',
  },
  'not-committed-in-time': {
    status: 504,
    message: 'The transaction was not committed before the request timed out.',
    safe: 'It may still be committed until it expires. It can never take effect twice.',
    action: 'Check whether it has taken effect before you send it again.',
  },
  'mempool-full': {
    status: 503,
    message: 'Too many transactions are waiting on this node.',
    safe: `${UNCHANGED} The transaction was not accepted.`,
    action: 'Repeat the request in a few seconds.',
  },
  'storage-full': {
    status: 507,
    message: 'This node’s disk is nearly full, so it is not accepting uploads.',
    safe: 'Stored records are safe, here and at other institutions. You can still read them, and the ledger keeps running.',
    action: 'Tell the node’s operator. The upload can resume where it stopped once there is space.',
  },
  'quota-reached': {
    status: 507,
    message: 'You have reached the limit for unfinished uploads (512 MiB), or for replies in one share.',
    safe: 'Your saved records are not affected.',
    action:
      'Finish your pending uploads, or wait a day until they are deleted. For more replies, use a new share.',
  },
  'not-enough-holders': {
    status: 503,
    message: 'Too few institutions confirm that they hold the record.',
    safe: 'The upload is kept on this node, but is not yet part of the patient’s record.',
    action: 'Ask for the receipts again when more institutions are reachable. Keep the original until then.',
  },
  'block-unavailable': {
    status: 503,
    message: 'No reachable institution has this part of the record.',
    safe: 'Unless it was erased, the record is held by the institutions that signed receipts for it.',
    action: 'Try again when more institutions are reachable.',
  },
  'not-enough-proxies': {
    status: 503,
    message: 'Too few institutions are available to open the shared record.',
    safe: 'The record stays sealed. The request is in the ledger, where the patient sees it.',
    action: 'The facts and the refusals say which institutions are missing. Try again when they are back.',
  },
  unavailable: {
    status: 503,
    message: 'This node is temporarily unable to handle the request.',
    safe: UNCHANGED,
    action: 'Try again in a few seconds. If it lasts, tell the operator of the node.',
  },
  internal: {
    status: 500,
    message: 'The node had an internal error.',
    safe: 'Records are sealed before they reach a node, and the ledger takes only complete transactions.',
    action:
      'Check whether your last step took effect before you try again. Tell the operator when the error occurred.',
  },
};

const HTTP_TEXTS: Record<HttpErrorCode, ErrorText> = {
  'host-refused': {
    status: 421,
    message: 'This node does not serve this host name.',
    safe: 'Another site that points its name at this node gets no data from it.',
    action:
      'Use the address of your institution’s pages. If that is the one you used, its operator has to set api.publicOrigin.',
  },
  'origin-refused': {
    status: 403,
    message: 'Another page tried to use this node from your browser.',
    safe: UNCHANGED,
    action:
      'If you do not know that page, close it. If it is your application, ask the node’s operator to add its origin to api.allowedOrigins.',
  },
  'media-type-refused': {
    status: 415,
    message: 'This endpoint does not accept the content type of the request.',
    safe: UNCHANGED,
    action:
      'Send application/json, or application/vnd.ipld.dag-cbor to /api/v1/store, without a content encoding.',
  },
  'method-refused': {
    status: 405,
    message: 'This endpoint does not accept this method.',
    safe: UNCHANGED,
    action: 'The Allow header names the methods that it accepts.',
  },
  'sessions-full': {
    status: 503,
    message: 'This node has reached its limit of sessions.',
    safe: 'Existing sessions are not affected.',
    action: 'Wait a minute and sign in again.',
  },
  'streams-full': {
    status: 503,
    message: 'Too many event streams are open for this account, address or node.',
    safe: 'Open streams and other requests are not affected.',
    action: 'Poll /api/v1/events/latest instead, as the pages do. An operator can raise api.streamsMax.',
  },
  'second-factor-required': {
    status: 403,
    message: 'A passphrase alone doesn’t open this staff account.',
    safe: 'Your account and its records are unchanged.',
    action:
      'Sign in with your passkey. If you have none, use your recovery code, then add a passkey or link your staff sign-in. A program needs a keystore, from “phr keys --recovery-code-file”.',
  },
  'provider-required': {
    status: 403,
    message: 'This account needs your institution’s staff sign-in first.',
    safe: 'Your account and its records are unchanged.',
    action:
      'Use the staff sign-in on the start page with your own user name, then unlock the account. A program needs an account of its own.',
  },
  'provider-refused': {
    status: 403,
    message: 'Your staff sign-in has expired or been disabled.',
    safe: 'Your account and its records are unchanged.',
    action: 'Use the staff sign-in again. If it refuses you, contact your IT service desk.',
  },
  'provider-elsewhere': {
    status: 403,
    message: 'This account is linked to a staff sign-in that this site does not offer.',
    safe: 'Your account and its records are unchanged.',
    action:
      'Sign in at your own institution’s address. If you cannot, ask its administrator to unlink your account.',
  },
  'provider-unavailable': {
    status: 403,
    message: 'The staff sign-in is not working at the moment.',
    safe: 'Your account and its records are unchanged.',
    action:
      'If you used it recently, your passkey or passphrase is enough for now. If that fails and you cannot wait, ask an administrator to unlink your account.',
  },
  'provider-sign-in-failed': {
    status: 403,
    message: 'The staff sign-in was not completed.',
    safe: 'Your account and its records are unchanged.',
    action:
      'Start again, and finish in the same browser within 10 minutes. If it fails again, contact your IT service desk.',
  },
  'wrap-refused': {
    status: 409,
    message: 'This sign-in method could not be saved.',
    safe: 'Your existing sign-in methods are unchanged.',
    action:
      'If the facts say `taken`, choose another account name or passphrase. If they say `full`, remove a passkey that you no longer use. If they say `set-at-home`, change your passphrase at your own institution when its node is back.',
  },
};

/** The text for every code. A test checks that docs/ERRORS.md lists exactly the same codes. */
export const ERROR_TEXTS: Readonly<Record<ApiErrorCode, ErrorText>> = { ...SERVICE_TEXTS, ...HTTP_TEXTS };

/** The `facts.what` of `unavailable` from a node that lacks data of the other members, and its text. */
export const CATCHING_UP = 'catching-up';
export const CATCHING_UP_MESSAGE = 'This node is still catching up with the network.';

/** The `facts.reason` of a `forbidden` read of the ledger, and its text. */
export const OUTSIDE_SCOPE = 'outside-scope';
export const OUTSIDE_SCOPE_MESSAGE =
  'This part of the ledger is about other people. An applicant can read only her own status. Patients, devices and suspended accounts can read only what concerns them.';
