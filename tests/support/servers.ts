/** Sets up and runs a FHIR server or a gateway as its operator would. */
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { runCli } from '#cli';
import { recoveryCodeOf } from '#crypto';

/** Writes a server's folder, and returns its options file. */
export function writeServerFolder(
  folder: string,
  genesis: Uint8Array,
  root: Uint8Array,
  options: object,
): string {
  mkdirSync(folder, { mode: 0o700 });
  const all = { genesis: 'genesis.cbor', 'recovery-code-file': 'code', ...options };
  const files = { 'genesis.cbor': genesis, code: recoveryCodeOf(root), 'options.json': JSON.stringify(all) };
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
  return join(folder, 'options.json');
}

export const HL7_SERVER_OPTIONS = {
  port: 0,
  index: 'index',
  'number-system': ['urn:oid:1.2.3'],
  'hl7-authority': 'CLINIC=urn:oid:1.2.3',
  'hl7-port': 0,
  'hl7-inbox': 'inbox',
  'hl7-zone': 'UTC',
  'hl7-ward': '*=Elm Street Practice',
};

/** The arguments with which a generated unit runs `phr`. */
export const unitArguments = (unit: string): string[] =>
  /^ExecStart=.*? ((?:start|backup|fhir|gateway) .*)$/m.exec(readFileSync(unit, 'utf8'))![1]!.split(' ');

/** Runs a server in this process until the test ends. Rejects with its message if it does not start. */
export async function startServer(words: string[]) {
  const ended = new AbortController();
  const started = Promise.withResolvers<{ url: string; hl7: string; port: number; metricsPort: number }>();
  let log = '';
  const io = {
    out: (line: string) => started.resolve(JSON.parse(line)),
    err: (text: string) => void (log += text),
    cwd: '/',
    signal: ended.signal,
  };
  const running = runCli(words, io, () => Promise.reject(new Error('no node in this test')));
  void running.then(() => started.reject(new Error(log)));
  const stop = async (): Promise<void> => {
    ended.abort();
    await running;
  };
  onTestFinished(stop);
  const addresses = await started.promise;
  const monitor = async (path: string) =>
    (await fetch(`http://127.0.0.1:${addresses.metricsPort}/${path}`)).text();
  return { ...addresses, stop, monitor };
}

/** Sends a critical potassium result for Ove Lindqvist with this patient number, and returns the acknowledgement's code. */
export async function sendCriticalResult(
  address: string,
  number: number,
  open: (port: number, host: string) => Socket = connect,
): Promise<string | undefined> {
  const time = new Date().toISOString().replaceAll(/\D/g, '').slice(0, 14);
  const segments = [
    String.raw`MSH|^~\&|LAB|NORTH|PHR|NORTH|${time}||ORU^R01|${number}|P|2.5.1`,
    `PID|1||${number}^^^CLINIC^MR||Lindqvist^Ove||19510314|M`,
    `OBR|1||${number}|LYT^Electrolytes^L|||${time}`,
    'OBX|1|NM|2823-3^Potassium^LN||7.8|mmol/L^^UCUM|3.5-5.1|HH|||F',
  ];
  const socket = open(Number(address.split(':')[1]), '127.0.0.1');
  socket.write(`\v${segments.join('\r')}\r\u001C\r`);
  const [answer] = await once(socket, 'data');
  socket.destroy();
  return /MSA\|(\w+)/.exec(String(answer))?.[1];
}
