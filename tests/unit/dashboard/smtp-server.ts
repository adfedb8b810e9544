import { createServer, type AddressInfo, type Socket } from 'node:net';
import { TLSSocket } from 'node:tls';

/** How the server handles the next messages. */
export type SmtpBehavior = 'takes' | 'is-busy' | 'hangs-up' | 'refuses-password';

export interface Mail {
  readonly from: string;
  readonly to: string;
  readonly headers: string;
  /** The decoded body of the message. */
  readonly text: string;
}

/** A minimal local SMTP server (RFC 5321) for tests. */
export class SmtpServer {
  readonly inbox: Mail[] = [];
  readonly logins: string[] = [];
  /** Every recipient that a client named, accepted or not. */
  readonly attempts: string[] = [];
  /** Replies to RCPT TO that replace "250 ok", by address. An empty reply closes the connection. */
  readonly refusals = new Map<string, string>();
  /** The server confirms a message to one of these addresses only when its promise resolves. */
  readonly delays = new Map<string, Promise<void>>();
  /** The name in the latest EHLO. */
  greeting = '';
  mood: SmtpBehavior = 'takes';
  /** If set, the server speaks TLS: from the first byte, or after STARTTLS. */
  tls: { cert: string; key: string; security: 'tls' | 'starttls' } | undefined;
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer((socket) =>
    this.#serve(this.tls?.security === 'tls' ? this.#secure(socket) : socket),
  );

  async start(): Promise<number> {
    await new Promise<void>((resolve) => void this.#server.listen(0, '127.0.0.1', resolve));
    return (this.#server.address() as AddressInfo).port;
  }

  async stop(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => void this.#server.close(resolve));
  }

  #secure(socket: Socket): TLSSocket {
    return new TLSSocket(socket, { ...this.tls, isServer: true });
  }

  #serve(socket: Socket, greets = true): void {
    this.#sockets.add(socket);
    socket.on('close', () => this.#sockets.delete(socket)).on('error', () => socket.destroy());
    if (this.mood === 'hangs-up') return void socket.destroy();
    const say = (line: string): void => void (line === '' ? socket.destroy() : socket.write(`${line}\r\n`));
    const mail = { from: '', to: '', data: undefined as string | undefined };
    let rest = '';
    if (greets) say('220 mail.test ESMTP');
    socket.setEncoding('utf8').on('data', (chunk: string) => {
      const lines = (rest + chunk).split('\r\n');
      rest = lines.pop() ?? '';
      for (const line of lines) {
        if (line === 'STARTTLS' && this.tls) {
          socket.removeAllListeners('data').write('220 go on\r\n');
          this.#serve(this.#secure(socket), false);
        } else if (mail.data === undefined) this.#command(line, mail, say);
        else if (line === '.') {
          this.inbox.push(readMail(mail.from, mail.to, mail.data));
          mail.data = undefined;
          void Promise.resolve(this.delays.get(mail.to)).then(() => say('250 taken'));
        } else mail.data += `${line}\r\n`;
      }
    });
  }

  #command(
    line: string,
    mail: { from: string; to: string; data: string | undefined },
    say: (line: string) => void,
  ): void {
    const [, verb = '', rest = ''] =
      /^(EHLO|AUTH PLAIN|MAIL FROM|RCPT TO|DATA|QUIT)[: ]*(.*)$/i.exec(line) ?? [];
    switch (verb.toUpperCase()) {
      case 'EHLO':
        this.greeting = rest;
        return say('250-mail.test\r\n250 AUTH PLAIN');
      case 'AUTH PLAIN':
        this.logins.push(Buffer.from(rest, 'base64').toString().replaceAll('\0', ' ').trim());
        return say(this.mood === 'refuses-password' ? '535 5.7.8 no' : '235 welcome');
      case 'MAIL FROM':
        mail.from = rest;
        return say(this.mood === 'is-busy' ? '451 not now' : '250 ok');
      case 'RCPT TO':
        mail.to = rest;
        this.attempts.push(rest);
        return say(this.refusals.get(rest.slice(1, -1)) ?? '250 ok');
      case 'DATA':
        mail.data = '';
        return say('354 go on');
      case 'QUIT':
        return say('221 bye');
      default:
        return say('500 what?');
    }
  }
}

function readMail(from: string, to: string, data: string): Mail {
  const [headers = '', ...body] = data.split('\r\n\r\n');
  const encoded = body.join('\r\n\r\n');
  const text = /transfer-encoding: base64/i.test(headers)
    ? Buffer.from(encoded, 'base64').toString()
    : quotedPrintable(encoded);
  return { from, to, headers, text: text.replaceAll('\r\n', '\n') };
}

const quotedPrintable = (text: string): string =>
  Buffer.from(
    text
      .replaceAll('=\r\n', '')
      .replaceAll(/=([0-9A-F]{2})/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16))),
    'latin1',
  ).toString();
