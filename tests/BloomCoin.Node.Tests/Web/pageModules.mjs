// @ts-nocheck
// Loads the modules of the pages in Node.js, with globals that a test supplies.
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import process from "node:process";

const folder = new URL(`${process.env.BLOOM_TEST_PAGES ?? "../../../src/BloomCoin.Web/Page"}/`, import.meta.url), compiled = new Map();

/**
 * Returns the exports of a module. Each module becomes a function of the globals, so that every simulated tab has modules of its own.
 * @param {string} file
 * @param {object} globals The same names in every call.
 * @param {object} loaded The modules of this tab by their files. One that is there beforehand takes the place of the real one.
 */
export function load(file, globals, loaded) {
  if (!compiled.has(file)) {
    const text = readFileSync(new URL(file, folder), "utf8");
    const names = [...text.matchAll(/^export (?:(?:const|class|function|async function) (\w+)|const \{([\w, ]+)\})/gm)];
    const body = text.replace(/^export /gm, "")
      .replace(/^import (?:\* as )?(.+) from "\.\/(.+)";/gm, (_, what, from) => `const ${what} = $load("${from}");`);
    compiled.set(file, new Function("$load", ...Object.keys(globals), `${body}\nreturn { ${names.map(one => one[1] ?? one[2])} };`));
  }

  return loaded[file] ??= compiled.get(file)(other => load(other, globals, loaded), ...Object.values(globals));
}

/** Returns a function like Math.random, whose numbers follow from a seed. */
export function seeded(seed) {
  let state = createHash("sha256").update(String(seed)).digest().readUInt32LE();
  return () => {
    let t = state = (state + 0x6D2B79F5) | 0;
    t = Math.imul(t ^ (t >>> 15), t | 1);
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  };
}
