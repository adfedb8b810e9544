/**
 * A device that sends a heart rate to a gateway, over HTTP or through an MQTT broker.
 * Run: `node device.ts <what "phr gateway source" printed, as a file> <http://127.0.0.1:7480 or mqtts://broker>`.
 */
import { createHmac } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { connectAsync } from 'mqtt';

interface Answer {
  readonly next?: number;
  readonly error?: { readonly code: string; readonly facts?: { readonly next?: number } };
}

const [sourceFile = '', url = ''] = process.argv.slice(2);
const { source, secret, topic } = JSON.parse(readFileSync(sourceFile, 'utf8')) as Record<string, string>;
const counterFile = `${sourceFile}.next`;
const n = existsSync(counterFile) ? Number(readFileSync(counterFile, 'utf8')) : 1;
const message = JSON.stringify({ readings: [{ n, timeMs: Date.now(), code: '8867-4', value: 66 }] });

async function overHttp(): Promise<Answer> {
  const headers = { 'phr-source': source ?? '', authorization: `Bearer ${secret}` };
  const response = await fetch(`${url}/v1/readings`, { method: 'POST', headers, body: message });
  return (await response.json()) as Answer;
}

/** The message passes through a broker, so it must prove its own origin. */
async function overMqtt(): Promise<Answer> {
  const hmac = createHmac('sha256', Buffer.from(secret ?? '', 'base64url'));
  for (const part of ['phr-mesh/v1/gateway-message', topic ?? '', message]) {
    const length = Buffer.alloc(4);
    length.writeUInt32BE(Buffer.byteLength(part));
    hmac.update(length).update(part);
  }
  const broker = await connectAsync(url);
  const answered = new Promise<Answer>((done) => {
    broker.on('message', (_, payload) => done(JSON.parse(payload.toString()) as Answer));
  });
  await broker.subscribeAsync(`phr/${source}/answers`);
  await broker.publishAsync(topic ?? '', `${hmac.digest('base64url')}.${message}`, { qos: 1 });
  const answer = await answered;
  await broker.endAsync();
  return answer;
}

// Over MQTT, a wrong secret or a stopped gateway gives no answer at all.
setTimeout(() => {
  throw new Error('no answer from the gateway');
}, 60_000).unref();

// Only the gateway's answer confirms that the reading is stored. Without one, send the same message again.
const answer = await (url.startsWith('http') ? overHttp() : overMqtt());
// After a lost answer, the gateway refuses the used counter as `replayed`, and names the next one.
const next = answer.next ?? answer.error?.facts?.next;
if (next !== undefined) writeFileSync(counterFile, String(next));
if (answer.next === undefined) throw new Error(`refused: ${answer.error?.code}`);
