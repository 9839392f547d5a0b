// Keeps a page current that asks the API for its figures.

/**
 * Runs an update now, and again after each pause while the page is visible. Only the first failure is thrown: api.js shows later ones.
 * @param {() => Promise<unknown>} update Returns false when nothing can change any more.
 * @param {number} pause In milliseconds.
 */
export async function keepCurrent(update, pause) {
  const repeat = async () => {
    if (document.hidden || await update().catch(failure => console.warn(failure)) !== false) setTimeout(repeat, pause);
  };
  if (await update() !== false) setTimeout(repeat, pause);
}

/**
 * Turns the answer "not found" into undefined.
 * @param {import("./api.js").Failure} failure
 */
export const unlessMissing = failure => failure.status === 404 ? undefined : Promise.reject(failure);
