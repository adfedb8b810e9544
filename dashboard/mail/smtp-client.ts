import { readFile } from 'node:fs/promises';

/** The institution's own server, which takes mails for anybody. */
export interface MailOptions {
  readonly host: string;
  readonly port: number;
  /** TLS from the first byte, or begun by STARTTLS and not without it; none for a server on this machine. */
  readonly security: 'tls' | 'starttls' | 'none';
  readonly user?: string | undefined;
  /** Read for each mail, so that a new password counts at once. */
  readonly passwordFile?: string | undefined;
  /** The address from which mails come. */
  readonly from: string;
}

export interface OutgoingMail {
  readonly to: string;
  readonly subject: string;
  readonly text: string;
  readonly language: string;
}

/** A server that takes longer is as good as away. */
const SILENCE_MS_MAX = 15_000;
const SEND_MS_MAX = 45_000;
/**
 * Enhanced status codes that reject the destination address for good (RFC 3463, 3.2; RFC 7505). Servers also answer
 * RCPT TO with 5xx for a missing login, a relay rule or a bad sender (5.1.0, 5.1.7, 5.1.8), which an operator can fix.
 */
const BAD_ADDRESS = /^5\d\d[ -]5\.1\.(?:[1-46]|10)\b/;

/** Why a mail did not go out: a code of the library or the system, and that of the server. Never an address. */
export class MailError extends Error {
  override readonly name = 'MailError';
  readonly facts: Readonly<Record<string, string | number>>;
  /** The server refused this recipient or message. It may accept others. */
  readonly isRefusal: boolean;
  /** The recipient's address does not exist, so sending again is pointless. */
  readonly isBadAddress: boolean;

  constructor(cause: unknown) {
    const { code, response, responseCode, command } = cause as {
      code?: unknown;
      response?: unknown;
      responseCode?: unknown;
      command?: unknown;
    };
    super('a mail was not sent', { cause });
    this.facts = {
      code: typeof code === 'string' && /^[A-Z0-9_]{1,40}$/.test(code) ? code : 'unknown',
      ...(typeof responseCode === 'number' ? { answer: responseCode } : {}),
    };
    this.isRefusal = command === 'RCPT TO' || command === 'DATA';
    this.isBadAddress = command === 'RCPT TO' && BAD_ADDRESS.test(String(response));
  }
}

/** Hands over one mail. @throws MailError */
export async function sendMail(
  options: MailOptions,
  email: OutgoingMail,
  signal: AbortSignal,
): Promise<void> {
  const { host, port, security, user, passwordFile, from } = options;
  const { to, subject, text, language } = email;
  try {
    // Loaded by the nodes that mail.
    const { createTransport } = await import('nodemailer');
    const pass = passwordFile === undefined ? '' : (await readFile(passwordFile, 'utf8')).trim();
    const transport = createTransport({
      host,
      port,
      secure: security === 'tls',
      requireTLS: security === 'starttls',
      ignoreTLS: security === 'none',
      ...(user === undefined ? {} : { auth: { user, pass } }),
      tls: { minVersion: 'TLSv1.2' },
      connectionTimeout: SILENCE_MS_MAX,
      greetingTimeout: SILENCE_MS_MAX,
      socketTimeout: SILENCE_MS_MAX,
      disableFileAccess: true,
      disableUrlAccess: true,
    });
    await transport.sendMail({
      from,
      to,
      subject,
      text,
      xMailer: false,
      // No mailbox is to answer that its owner is on holiday.
      headers: { 'Auto-Submitted': 'auto-generated', 'Content-Language': language },
      signal: AbortSignal.any([signal, AbortSignal.timeout(SEND_MS_MAX)]),
    });
  } catch (cause) {
    throw new MailError(cause);
  }
}
