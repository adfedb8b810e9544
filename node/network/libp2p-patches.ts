import type { ConnectionProtector, MessageStream } from '@libp2p/interface';
import type { yamux } from '@libp2p/yamux';
import { corkUntilNextTick } from './raw-socket.ts';
import {
  enableFastReceive,
  enableFastSend,
  ESTABLISHED,
  type NoiseLink,
  type TcpLink,
  type YamuxMuxer,
  type YamuxStream,
} from './fast-path.ts';

type YamuxFactory = ReturnType<typeof yamux>;

/**
 * TCP whose writes of one turn of the event loop leave as one: libp2p writes the length and the body of every encrypted
 * frame by themselves, two system calls, two packets and two wake-ups of the peer for each. It protects nothing: this is
 * where libp2p shows the bare link.
 */
export function withCorkedWrites(): ConnectionProtector {
  return { protect: (link) => Promise.resolve(corked(link)) };
}

function corked(link: MessageStream): MessageStream {
  const { socket } = link as TcpLink;
  const send = link.send.bind(link);
  link.send = (data) => {
    corkUntilNextTick(socket);
    return send(data);
  };
  return link;
}

/** More than one byte can be of: a frame of this length has not come yet. */
const NOT_HERE = 0xffff;

/** libp2p's Noise finds out by an error that no further frame has come, after each that did. */
function withoutErrors(link: MessageStream): MessageStream {
  const { decoder } = link as NoiseLink;
  decoder.lengthDecoder = (bytes) => (bytes.length < 2 ? NOT_HERE : (bytes.get(0) << 8) | bytes.get(1));
  return link;
}

/**
 * Yamux that tells the sender what was read when that is a quarter of the window, so that he never has to wait for it.
 * libp2p's own answers every frame with a frame.
 */
export function withBatchedWindowUpdates(make: YamuxFactory): YamuxFactory {
  return () => {
    const factory = make();
    const createStreamMuxer = factory.createStreamMuxer.bind(factory);
    factory.createStreamMuxer = (link) => {
      const muxer = createStreamMuxer(withoutErrors(link));
      const inner = muxer as unknown as YamuxMuxer;
      const newStream = inner._newStream.bind(muxer);
      inner._newStream = (...args) => {
        const stream = batchWindowUpdates(newStream(...args));
        enableFastSend(stream, inner, link as NoiseLink);
        return stream;
      };
      enableFastReceive(inner, link as NoiseLink);
      return muxer;
    };
    return factory;
  };
}

function batchWindowUpdates(stream: YamuxStream): YamuxStream {
  const update = stream.sendWindowUpdate.bind(stream);
  stream.sendWindowUpdate = () => {
    const isWide = stream.recvWindowCapacity > 0.75 * stream.recvWindow;
    if (stream.state !== ESTABLISHED || !isWide) update();
  };
  return stream;
}
