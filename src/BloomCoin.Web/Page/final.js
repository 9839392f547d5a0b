/**
 * Returns whether a block of the best chain is final. Mainnet has no sealers, and its blocks count as final.
 * @param {{ confirmations?: { final?: boolean } } | undefined} block Undefined for a pending payment.
 */
export const isFinal = block => block ? !block.confirmations || block.confirmations.final === true : false;
