// `make serve-release`: serves a release bundle at the address of `make serve`, so that drafts and open tabs carry over.
//
//   node tools/serve-release.mjs FOLDER PORT

import { serve } from "./server.mjs";

const [root, port] = process.argv.slice(2);
try {
  const { url } = await serve({ root, port: Number(port) });
  console.log(`Serving ${root} at ${url}/`);
} catch (error) {
  console.error(`Cannot serve on port ${port}. Stop \`make serve\`, or set PORT. ${error}`);
  process.exitCode = 1;
}
