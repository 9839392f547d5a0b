using System.ComponentModel;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Chain.Amendments;

/// <summary>Returns whether an Ed25519 signature of a message is valid for a key. BloomCoin.Keys has one in SignatureCheck.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public delegate bool SignatureVerifier(Hash256 key, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature);

/// <summary>
/// Decides what a stop block, a retry block and a proof are, and what an amendment does to a definition (spec/amendments.md).
/// </summary>
/// <remarks>Signatures are verified last, and only those of sealers, up to the first wrong one.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AmendmentRules
{
    /// <summary>Returns why a proof does not show that the network has adopted its amendment; null if it does.</summary>
    public static string? FindFault(AmendmentProof proof, ChainParameters network, SignatureVerifier verifies)
    {
        if (network.Definition is not { } definition || SealerList.At(definition, proof.Height) is not { } list)
            return $"{network.Name} has no votes at height {proof.Height}";
        if (!list.IsCommittedBy(proof.Commits) || !proof.Commits.Keys.All(list.Contains))
            return $"it does not have the commits of a quorum of the sealers at height {proof.Height}";
        return AreValid(proof.Commits.Votes, proof.Commits.Ballot.GetSignedBytes(network.GenesisHash), verifies)
            ? FindFault(proof.Header, proof.Proposal, list, network.GenesisHash, verifies)
            : "the signature of a commit is wrong";
    }

    /// <summary>Returns why approvals do not count now, without looking at their signatures; null if they do.</summary>
    /// <param name="proposal">The approvals.</param>
    /// <param name="list">The newest list of the definition: <see cref="FindList"/>.</param>
    /// <param name="genesis">The genesis hash of the network.</param>
    /// <param name="now">The time.</param>
    public static string? Screen(Proposal proposal, SealerList? list, Hash256 genesis, DateTimeOffset now) =>
        DateTimeOffset.FromUnixTimeSeconds(proposal.Amendment.End) is var end && end < now ? "it has ended"
        : end > now + Amendment.LongestLife + SealerWait.ClockMargin ? "it ends in more than seven days"
        : FindMismatch(proposal, list, genesis);

    /// <summary>Returns the list that a new amendment replaces; null on a network without votes.</summary>
    public static SealerList? FindList(NetworkDefinition? network) => network is null ? null : SealerList.At(network, int.MaxValue);

    /// <summary>Returns whether all approvals have valid signatures.</summary>
    public static bool IsSigned(Proposal proposal, SignatureVerifier verifies) =>
        AreValid(proposal.Approvals, proposal.Amendment.GetSignedBytes(), verifies);

    /// <summary>Returns a definition with the amendment of a valid proof; null if the definition contradicts it.</summary>
    /// <remarks>
    /// A definition contradicts it by another list at the stop block, or by entries above it without the amendment's own. They are never
    /// dropped: keys that such an entry retires could then forge an amendment that brings them back.
    /// </remarks>
    public static NetworkDefinition? Apply(NetworkDefinition network, AmendmentProof proof)
    {
        var (change, from) = (proof.Amendment.Change, proof.Height + 1);
        if (SealerList.At(network, proof.Height)?.Hash != proof.Amendment.Replaces) return null;
        var entry = new SealerChange(from, change.Sealers ?? network.SealersAt(proof.Height))
        {
            Quorum = change.Quorum,
            Parent = proof.Block,
            Reward = change.Reward,
            FeeRate = change.FeeRate,
            AddsClaims = change.AddsClaims,
            AddsSigners = change.AddsSigners,
            Proof = proof,
        };
        var amended = network with
        {
            Changes = [.. network.Changes.Where(earlier => earlier.Height < from), entry],
            Amendments = [.. network.Amendments, proof],
        };
        if (network.Changes.FirstOrDefault(later => later.Height >= from) is not { } written) return amended;
        if (SealerList.At(network, from)!.Hash != SealerList.At(amended, from)!.Hash) return null;

        // The file has the entry. Its later ones stand, but it cannot have other values than the sealers have approved.
        entry = written with
        {
            Reward = change.Reward,
            FeeRate = change.FeeRate,
            AddsClaims = change.AddsClaims,
            AddsSigners = change.AddsSigners,
        };
        return amended with { Changes = [.. network.Changes.Select(own => own.Height == from ? entry : own)] };
    }

    /// <summary>Returns the definition of a node: its file, completed by those of its proofs that the file does not contradict.</summary>
    public static NetworkDefinition Complete(NetworkDefinition file, IEnumerable<AmendmentProof> proofs) =>
        Extend(file.Amendments.Count == 0 ? file : file with { Amendments = [] }, proofs);

    /// <summary>Completes a definition that has the members of its file by proofs above all that it has.</summary>
    internal static NetworkDefinition Extend(NetworkDefinition network, IEnumerable<AmendmentProof> proofs)
    {
        foreach (var proof in proofs.OrderBy(proof => proof.Height)) network = Apply(network, proof) ?? network;

        // With a later parent the operators take the network over, and their file says who its members are.
        var operators = network.Changes.LastOrDefault(
            entry => entry.Parent is { } parent && !network.Amendments.Any(proof => proof.Block == parent))?.Height ?? 0;
        return network.Amendments.LastOrDefault(proof => proof.Amendment.Change.SetsMembers && proof.Height >= operators) is { } last
            ? network with { Members = last.Amendment.Change.Members }
            : network;
    }

    /// <summary>
    /// Returns the height of an entry that keeps a node from approving and carrying amendments; null if there is none. One with
    /// <c>parent</c> that begins right above the final block is in force already.
    /// </summary>
    internal static int? FindPlanned(NetworkDefinition network, BlockId final) =>
        network.Changes.LastOrDefault(entry => entry.Height > final.Height && entry.Parent != final.Hash)?.Height;

    /// <summary>Returns whether a node may adopt the amendment of a valid proof that a peer has sent.</summary>
    /// <remarks>
    /// The stop block must not lie below the final one, or retired keys could take the network back. Only a chain that version 0.3.0 has stored
    /// can have gone past it under the same list, by a retry block.
    /// </remarks>
    internal static async Task<bool> MayAdopt(AmendmentProof proof, NetworkDefinition network, FinalityState state, IBlockTree tree) =>
        state.Contradiction is not { IsInCharge: true } && state.FindFault(network) is null && Apply(network, proof) is not null
        && (proof.Height > state.Final.Height || network.Changes.Any(entry => entry.Parent == proof.Block)
            || state.FindNewParent(network) is not null || await IsPast(proof, state, tree));

    /// <summary>Returns whether the final block is the stop block of a proof or one of its retry blocks.</summary>
    internal static async Task<bool> IsPast(AmendmentProof proof, FinalityState state, IBlockTree tree) =>
        state.FinalList?.Hash == proof.Amendment.Replaces && await tree.Descends(state.Final, new BlockId(proof.Height, proof.Block));

    /// <summary>Returns whether a valid block at a height is a stop block.</summary>
    internal static bool IsStopBlock(Block block, int height, NetworkDefinition network, Hash256 genesis, SignatureVerifier verifies) =>
        SealerList.At(network, height) is { } list
        && Proposal.FindIn(block.Transactions[0]) is { } proposal && FindFault(block.Header, proposal, list, genesis, verifies) is null;

    /// <summary>Returns whether a block at a height above a stop block is a retry block.</summary>
    internal static bool IsRetryBlock(Block block, int height, BlockId stop, NetworkDefinition network) =>
        block.Transactions is [{ Outputs: [{ Amount: 0 }] }] && HasRoomForRetryBlock(height, stop, network);

    /// <summary>Returns whether the list of a stop block still holds at a height above it, and a proof can reach that far.</summary>
    internal static bool HasRoomForRetryBlock(int height, BlockId stop, NetworkDefinition network) =>
        height - stop.Height < AmendmentProof.MaxHeaders && SealerSchedule.Of(network).Between(stop.Height, height).Count() == 1;

    private static string? FindFault(BlockHeader header, Proposal proposal, SealerList list, Hash256 genesis, SignatureVerifier verifies) =>
        FindMismatch(proposal, list, genesis) ?? (
            header.Nonce != Proposal.CarrierNonce ? "its block does not have the nonce of a stop block"
            : header.Timestamp > proposal.Amendment.End ? "its block is dated after its end"
            : proposal.Approvals.Count < list.Quorum ? $"it has {proposal.Approvals.Count} approvals, and needs {list.Quorum}"
            : !IsSigned(proposal, verifies) ? "the signature of an approval is wrong"
            : proposal.Amendment.FindKeyFault());

    private static string? FindMismatch(Proposal proposal, SealerList? list, Hash256 genesis) =>
        proposal.Amendment.Genesis != genesis ? "it is for another network"
        : list is null ? "the network has no votes"
        : proposal.Amendment.Replaces != list.Hash ? "it is for another list of sealers: the network has changed since it was proposed"
        : proposal.Keys.Where(key => !list.Contains(key)).Select(key => $"{key} is not a sealer").FirstOrDefault();

    private static bool AreValid(IEnumerable<Vote> signatures, byte[] message, SignatureVerifier verifies) =>
        signatures.All(signature => verifies(signature.Key, message, signature.Signature.Span));
}
