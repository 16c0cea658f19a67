// Encodes the frames of a canvas as a WebM video, for film.js. The build bundles this module into a classic script.

import { BufferTarget, CanvasSource, getFirstEncodableVideoCodec, Output, WebMOutputFormat } from "mediabunny";

/** Enough to keep thin lines and text sharp. */
const BITS_PER_PIXEL = 0.1;
const KEY_FRAME_SECONDS = 2;

window.faultlineWebm = async (canvas, frameRate) => {
  const { width, height } = canvas;
  const bitrate = Math.round(width * height * frameRate * BITS_PER_PIXEL);
  const codec = await getFirstEncodableVideoCodec(["vp9", "vp8"], { width, height, bitrate });
  if (!codec) throw new Error("This browser cannot encode WebM; a GIF plays everywhere.");

  let encodedBytes = 0;
  const source = new CanvasSource(canvas, {
    codec,
    bitrate,
    keyFrameInterval: KEY_FRAME_SECONDS,
    onEncodedPacket: (packet) => (encodedBytes += packet.byteLength),
  });
  const target = new BufferTarget();
  const output = new Output({ format: new WebMOutputFormat(), target });
  output.addVideoTrack(source, { frameRate });
  await output.start();

  return {
    size: () => encodedBytes,
    add: (frame) => source.add(frame / frameRate, 1 / frameRate),
    async finish() {
      await output.finalize();
      if (!target.buffer) throw new Error("The video is empty.");
      return new Uint8Array(target.buffer);
    },
    async stop() {
      if (output.state === "started") await output.cancel();
    },
  };
};
