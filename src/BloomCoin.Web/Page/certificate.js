// The certificate of a block: the bloom that sealed it.
import { getFile } from "./api.js";

const HeaderLength = 92, LargestBlock = 1e6, StepsPerTurn = 65536;

// Returns the oscillators at the moment of the bloom, in 1/65536 turns. Returns nothing for a large block, because it must be loaded whole.
export async function bloomOf(hash, bytes) {
  if (bytes > LargestBlock) return [];
  const block = new DataView(await (await getFile(`blocks/${hash}/raw`, "application/octet-stream")).arrayBuffer());
  const certificate = HeaderLength + 4, oscillators = block.getUint32(certificate + 8, true), rounds = block.getUint32(certificate + 20, true);   // spec/chain 3.1
  const phases = Array.from({ length: oscillators }, (_, i) => block.getFloat32(certificate + 24 + 8 * rounds + 4 * i, true));
  return phases.map(phase => phase / (2 * Math.PI) * StepsPerTurn);
}
