// Loaded into Electron's installer by scripts/start/download.ts. The installer shows no progress in its first 30 s, and
// says only "fetch failed" of any fault of the network. This reports each download, and names the fault.
const { fetch } = globalThis;

/** @param {Error & { code?: string }} error @returns {string} */
const rootCause = (error) =>
  error.cause instanceof Error ? rootCause(error.cause) : error.message || String(error.code);

globalThis.fetch = async (url, options) => {
  const progress = { received: 0, total: 0, isComplete: false };
  const report = () => void process.send?.(progress);
  report();
  const response = await fetch(url, options).catch((/** @type {Error} */ error) => {
    throw new Error(`${new URL(new Request(url).url).host} cannot be reached (${rootCause(error)})`);
  });
  if (!response.ok || response.body === null) return response;
  progress.total = Number(response.headers.get('content-length'));
  const counter = new TransformStream({
    transform(/** @type {Uint8Array} */ chunk, output) {
      progress.received += chunk.length;
      report();
      output.enqueue(chunk);
    },
    flush() {
      progress.isComplete = true;
      report();
    },
  });
  return new Response(response.body.pipeThrough(counter), response);
};
