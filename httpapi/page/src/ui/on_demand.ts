// The loader of screens.js. The build turns each import() of the main script into a call of todod.load.
//
// The script is fetched as text and run inline. The Content-Security-Policy has its hash, so it may come from any
// cache or node, and the script of another release never runs.

import { isOtherRelease } from "../base/offline_copy.ts";
import { candidates } from "../data/client.ts";

const t = TEXTS("onDemand");

/** The reason for a failed import() if the nodes that answer run another release. */
export const outdated: string = t.outdated;

const path = "/screens.js?v=SCREENS_VERSION"; // offline_copy.ts finds this in the main script
const rounds = 3; // over all nodes; one address may lead to nodes of different releases in turn
const timeout = 15_000; // ms for one node

interface Policy {
  createScript(text: string): string;
  createScriptURL(url: string): string;
}

/** The only Trusted Types policy of the page. */
export const policy: Policy | undefined = (
  window as { trustedTypes?: { createPolicy(name: string, rules: Policy): Policy } }
).trustedTypes?.createPolicy("todod", {
  createScript: (text: string): string => text, // it runs only if it has the right hash
  createScriptURL(url: string): string {
    if (url === "/sw.js") return url;
    throw new TypeError(url);
  },
});

const todod: { load: typeof load; modules?: Record<string, () => Promise<unknown>>; style?: string } = { load };
Object.assign(window, { todod });

/** run runs a reply as screens.js, and reports whether it was that. */
async function run(reply: Response | undefined): Promise<boolean> {
  const text = reply?.ok && (await reply.text().catch(() => ""));
  if (!text) return false;
  const script = document.createElement("script");
  script.text = policy?.createScript(text) ?? text;
  document.head.appendChild(script).remove();
  if (!todod.modules) return false;
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(todod.style ?? "");
  document.adoptedStyleSheets = [...document.adoptedStyleSheets, sheet];
  return true;
}

async function fetchScript(): Promise<void> {
  if (await run(await globalThis.caches?.match(path, { ignoreVary: true }).catch(() => undefined))) return;
  let otherRelease = false;
  for (let round = 0; round === 0 || (otherRelease && round < rounds); round++) {
    for (const origin of candidates()) {
      const reply = await fetch(origin + path, { signal: AbortSignal.timeout(timeout) }).catch(() => undefined);
      if (await run(reply)) return;
      otherRelease ||= await isOtherRelease(reply);
    }
  }
  throw otherRelease ? outdated : t.offline;
}

let loading: Promise<void> | undefined;

/** load returns a module of screens.js. It throws a message for the user, and the next call tries again. */
async function load(name: string): Promise<unknown> {
  // An earlier attempt may have failed for a reason that is gone by now, so its failure does not answer this call.
  await loading?.catch(() => {});
  loading ??= fetchScript().catch((error: unknown) => {
    loading = undefined;
    throw error;
  });
  await loading;
  return todod.modules?.[name]();
}
