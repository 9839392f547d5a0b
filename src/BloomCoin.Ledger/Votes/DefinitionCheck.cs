using System.Security.Cryptography;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Votes;

/// <summary>
/// Compares a definition file with the votes and amendments that the node has stored. Any silo can, because it only reads.
/// </summary>
public static class DefinitionCheck
{
    /// <summary>Returns why the node must refuse a new file (spec/finality 5, spec/amendments 4); null if it can follow it.</summary>
    public static async Task<string?> FindFault(
        IVoteStore store, NetworkDefinition file, ChainParameters parameters, CancellationToken cancellation) =>
        FindFault(await ReadState(store, parameters, cancellation), file, parameters);

    /// <summary>Says what the node's file has in vain, because an amendment overrides it; null if there is nothing.</summary>
    public static async Task<string?> FindOverridden(IVoteStore store, ChainParameters parameters, CancellationToken cancellation) =>
        parameters.Proofs.Count == 0 ? null : FindOverridden(await ReadState(store, parameters, cancellation), parameters);

    internal static string? FindFault(FinalityState state, NetworkDefinition file, ChainParameters parameters)
    {
        var (before, after) = (parameters.Definition!, AmendmentRules.Complete(file, parameters.Proofs));
        var isEmergency = state.FindNewParent(after) is { } parent && !after.Amendments.Any(proof => proof.Block == parent.Hash);
        if (isEmergency) return null;
        if (before.Amendments.Except(after.Amendments).FirstOrDefault() is { } lost)
            return $"it contradicts the amendment that the sealers have adopted in block {lost.Height} (bloom network export writes it)";
        var added = SealerSchedule.Of(after).Terms.Select(TermId.Of).Except(SealerSchedule.Of(before).Terms.Select(TermId.Of));
        return state.Stop is { } stop && added.Any(term => term.From > stop.From)
            ? $"it changes the sealers or the quorum while they vote on the amendment in block {stop.From}"
            : state.FindFault(after);
    }

    internal static string? FindOverridden(FinalityState state, ChainParameters parameters)
    {
        var (file, network) = (parameters.FileDefinition!, parameters.Definition!);
        var other = file.Changes.FirstOrDefault(
            entry => entry.Reward != network.Changes.First(own => own.Height == entry.Height).Reward
                || entry.FeeRate != network.Changes.First(own => own.Height == entry.Height).FeeRate);
        if (other is not null) return $"the reward or the fee rate of its entry for height {other.Height}";
        if (file.ClaimsFrom is { } from && !(network.ClaimsFrom <= from)) return $"claims in its entry for height {from}";
        if (file.SignersFrom is { } first && !(network.SignersFrom <= first)) return $"signers in its entry for height {first}";

        // A file that is merely older than an amendment has the members of its time.
        var written = network.Amendments.LastOrDefault(
            proof => proof.Amendment.Change.SetsMembers && file.Changes.Any(entry => entry.Parent == proof.Block));
        var expected = written is null ? state.FileMembers : HashOf(written.Amendment.Change.Members);
        return HashOf(file.Members) is var members && members != HashOf(network.Members) && members != (expected ?? members)
            ? "its members"
            : null;
    }

    /// <summary>Returns <see cref="FinalityState.FileMembers"/>; null while no amendment has replaced the members.</summary>
    internal static Hash256? NoteMembers(NetworkDefinition network, NetworkDefinition file) =>
        network.Amendments.Any(proof => proof.Amendment.Change.SetsMembers) ? HashOf(file.Members) : null;

    private static Hash256 HashOf(IReadOnlyList<Hash256>? members) =>
        members is null ? default : new Hash256(SHA256.HashData(Hash256.Join([.. members.Order()])));

    private static async Task<FinalityState> ReadState(IVoteStore store, ChainParameters parameters, CancellationToken cancellation) =>
        FinalityJson.Read((await store.ReadState(cancellation)).State, parameters.GenesisHash);
}
