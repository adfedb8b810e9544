import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import os from 'node:os';
import { callbackify } from 'node:util';
import type { Transporter } from 'nodemailer';
import { CodedError, decodeTextFileLeniently, MINUTE_MS } from '#base';
import { readSideFile } from '#node/services';

/** The institution's own mail relay. */
export interface MailOptions {
  readonly host: string;
  readonly port: number;
  /** Implicit TLS, mandatory STARTTLS, or no encryption for a server on this machine. */
  readonly security: 'tls' | 'starttls' | 'none';
  readonly user?: string | undefined;
  /** Read for each mail, so that a new password applies immediately. */
  readonly passwordFile?: string | undefined;
  /** The sender's address. */
  readonly from: string;
}

export interface OutgoingMail {
  readonly to: string;
  readonly subject: string;
  readonly text: string;
  readonly language: string;
}

/** Some servers delay their greeting to deter spam. The library counts that wait as part of connecting. */
const GREETING_MS_MAX = 60_000;
/**
 * The idle timeout (RFC 5321, 4.5.3.2.6). A shorter one could expire after the server has accepted a message,
 * which would then be sent twice.
 */
const SILENCE_MS_MAX = 10 * MINUTE_MS;
const SEND_MS_MAX = 12 * MINUTE_MS;
/**
 * Enhanced status codes that permanently reject the destination address (RFC 3463, 3.2; RFC 7505). Other 5xx
 * responses to RCPT TO can mean a missing login, a relay rule or a bad sender (5.1.0, 5.1.7, 5.1.8), which an
 * operator can fix.
 */
const BAD_ADDRESS = /^5\d\d[ -]5\.1\.(?:[1-46]|10)\b/;
/** Replies that refuse this node as a sender, although many servers give them only after RCPT TO or DATA. */
const BAD_SENDER =
  /^530|^5\d\d[ -]5\.(?:1\.[78]|2\.252|7\.(?:57|60|64))\b|^[45].*\brelay(?:ing| access)? (?:denied|not permitted)/i;

/**
 * A failure to send, with the error code of the library or system and the server's reply code. It never
 * contains an address.
 */
export class MailError extends Error {
  override readonly name = 'MailError';
  readonly facts: Readonly<Record<string, string | number>>;
  /** The server refused this recipient or message. It may accept others. */
  readonly isRefusal: boolean;
  /** The recipient's address does not exist, so sending again is pointless. */
  readonly isBadAddress: boolean;
  /** The server lets this node connect, but not send. `verifyMailServer` cannot detect that. */
  readonly isSenderRefused: boolean;
  readonly isPasswordRefused: boolean;
  /** The server asked for a later attempt. */
  readonly isDeferred: boolean;

  constructor(cause: unknown) {
    const { code, response, responseCode, command } = cause as {
      code?: unknown;
      response?: unknown;
      responseCode?: unknown;
      command?: unknown;
    };
    super('an email could not be sent', { cause });
    this.facts = {
      code: typeof code === 'string' && /^[A-Z0-9_]{1,40}$/.test(code) ? code : 'unknown',
      ...(typeof responseCode === 'number' ? { answer: responseCode } : {}),
      // The library overwrites the code of a TLS error.
      ...(code === 'ESOCKET' && /certificate/i.test(String(cause)) ? { reason: 'certificate' } : {}),
    };
    // The library refuses a malformed address itself. It is the recipient's, because `mail.from` is validated.
    const isMalformed = code === 'EENVELOPE' && command === 'API';
    this.isRefusal = isMalformed || command === 'RCPT TO' || command === 'DATA';
    this.isBadAddress = isMalformed || (command === 'RCPT TO' && BAD_ADDRESS.test(String(response)));
    this.isSenderRefused = command === 'MAIL FROM' || (this.isRefusal && BAD_SENDER.test(String(response)));
    this.isDeferred = Number(responseCode) < 500;
    this.isPasswordRefused = code === 'EAUTH' && !this.isDeferred;
  }

  /** The facts in one line, such as `EAUTH 535`. */
  get summary(): string {
    return Object.values(this.facts).join(' ');
  }
}

/** Connects and signs in, without sending a message. @throws MailError */
export async function verifyMailServer(options: MailOptions): Promise<void> {
  try {
    await (await transportFor(options, GREETING_MS_MAX)).verify();
  } catch (cause) {
    throw new MailError(cause);
  }
}

/** Sends one mail. @throws MailError */
export async function sendMail(
  options: MailOptions,
  { to, subject, text, language }: OutgoingMail,
  signal: AbortSignal,
): Promise<void> {
  try {
    const transport = await transportFor(options, SILENCE_MS_MAX);
    await transport.sendMail({
      from: options.from,
      to,
      subject,
      text,
      xMailer: false,
      // Suppresses automatic replies such as out-of-office messages.
      headers: { 'Auto-Submitted': 'auto-generated', 'Content-Language': language },
      signal: AbortSignal.any([signal, AbortSignal.timeout(SEND_MS_MAX)]),
    });
  } catch (cause) {
    throw new MailError(cause);
  }
}

export const readMailPassword = async ({ passwordFile }: MailOptions): Promise<string> =>
  passwordFile === undefined ? '' : decodeTextFileLeniently(await readSideFile(passwordFile)).trim();

/** The name for EHLO. Without a full host name the library says `[127.0.0.1]`, which some relays refuse. */
function greetingName({ from }: MailOptions): string {
  const name = os.hostname();
  const isFull = /\.[a-z]/i.test(name) && !/^localhost\.|\.local(?:domain)?$/i.test(name);
  return isFull ? name : from.slice(from.lastIndexOf('@') + 1);
}

/**
 * Connects as every other program on the machine does: the library would ask DNS before /etc/hosts. It still
 * starts TLS itself, and checks the certificate against `host`.
 */
async function openSocket({ host, port }: MailOptions): Promise<{ connection: Socket }> {
  const socket = connect({ host, port, keepAlive: true });
  const timer = setTimeout(() => socket.destroy(new CodedError('ETIMEDOUT')), GREETING_MS_MAX);
  await once(socket, 'connect').finally(() => clearTimeout(timer));
  return { connection: socket };
}

async function transportFor(options: MailOptions, silenceMs: number): Promise<Transporter> {
  const { host, port, security, user } = options;
  // Only nodes that send mail load the library.
  const { createTransport } = await import('nodemailer');
  const pass = await readMailPassword(options);
  return createTransport({
    name: greetingName(options),
    host,
    port,
    getSocket: (_options, done) => callbackify(openSocket)(options, done),
    secure: security === 'tls',
    requireTLS: security === 'starttls',
    ignoreTLS: security === 'none',
    ...(user === undefined ? {} : { auth: { user, pass } }),
    tls: { minVersion: 'TLSv1.2' },
    connectionTimeout: GREETING_MS_MAX,
    greetingTimeout: GREETING_MS_MAX,
    socketTimeout: silenceMs,
    disableFileAccess: true,
    disableUrlAccess: true,
  });
}
