using System.Buffers;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Wallet;

/// <summary>Makes, reads and verifies receipts (spec/payments 6). Needs no node.</summary>
public static class Receipts
{
    /// <summary>The most headers of a receipt.</summary>
    public const int MaxHeaders = 10_000;

    /// <summary>The most bytes of a receipt as JSON, without its amendments: twice what the longest one needs in UTF-16.</summary>
    public const int MaxLength = 10 << 20;

    /// <summary>The most bytes of a file with a receipt. A byte of a proof takes four in UTF-16.</summary>
    public const int MaxFileLength = MaxLength + (4 * MaxProofBytes);

    /// <summary>The most bytes of a receipt's proofs. Each repeats all members, so 1 000 that joined one by one take 21 MB.</summary>
    private const int MaxProofBytes = 24 << 20;

    private const string Outdated = "the definition is outdated (bloom network export at a node that you trust prints the present one)";

    /// <summary>The most amendments of a receipt.</summary>
    private const int MaxAmendments = 10_000;

    /// <summary>More values than a receipt has. They are counted before they are parsed, because each costs memory.</summary>
    private const int MaxValues = 2 * (MaxHeaders + MaxAmendments);

    /// <summary>Also reads the names that JsonSerializer gave the fields of a receipt of version 0.3.0.</summary>
    private static readonly ApiJson InAnyCase =
        new(new JsonSerializerOptions(ApiJson.Default.Options) { PropertyNameCaseInsensitive = true });

    /// <summary>Makes the receipt of a transaction.</summary>
    /// <param name="genesis">The genesis hash of the network.</param>
    /// <param name="transactions">All transactions of its block.</param>
    /// <param name="index">Its position among them.</param>
    /// <param name="headers">The header of that block, and those after it up to the block with the commits.</param>
    /// <param name="commits">The commits of a quorum.</param>
    public static Receipt Create(
        Hash256 genesis, IReadOnlyList<Transaction> transactions, int index, IEnumerable<byte[]> headers, VoteSet commits) => Create(
        genesis, transactions[index].Bytes.Span, index, new MerkleTree(transactions.Select(one => one.Id)).PathOf(index), headers, commits);

    /// <summary>Makes the receipt of a transaction whose path in the merkle tree is known.</summary>
    internal static Receipt Create(
        Hash256 genesis, ReadOnlySpan<byte> transaction, int index, IEnumerable<Hash256> path, IEnumerable<byte[]> headers,
        VoteSet commits) => new(
        genesis.ToString(),
        Convert.ToHexStringLower(transaction),
        index,
        [.. path.Select(hash => hash.ToString())],
        [.. headers.Select(Convert.ToHexStringLower)],
        commits.Ballot.Height,
        [.. commits.Votes.Select(vote => new ReceiptVote(vote.Key.ToString(), Convert.ToHexStringLower(vote.Signature.Span)))]);

    /// <summary>Adds the newest proofs that fit into a receipt. A verifier needs a definition that has the entries of the rest.</summary>
    /// <param name="receipt">The receipt.</param>
    /// <param name="proofs">The proofs of the amendments below its height, oldest first.</param>
    public static Receipt WithAmendments(this Receipt receipt, IReadOnlyList<AmendmentProof> proofs)
    {
        var left = MaxProofBytes;
        var count = proofs.Reverse().Take(MaxAmendments).TakeWhile(proof => (left -= proof.Bytes.Length) >= 0).Count();
        return count == 0 ? receipt
            : receipt with { Amendments = [.. proofs.TakeLast(count).Select(proof => Convert.ToHexStringLower(proof.Bytes.Span))] };
    }

    /// <summary>Reads a file with a receipt, in UTF-8 or in the encoding of its byte order mark. Does not verify it.</summary>
    /// <remarks>A file that cannot be read says nothing about the payment: it may have been damaged on its way.</remarks>
    public static bool TryRead(byte[] file, [NotNullWhen(true)] out Receipt? receipt, [NotNullWhen(false)] out string? fault)
    {
        (receipt, fault) = (null, $"it has more than {MaxFileLength} bytes");
        if (file.Length > MaxFileLength) return false;
        try
        {
            Require(file.AsSpan().Count((byte)',') <= MaxValues, $"it has more than {MaxValues} values");
            Require(file.Length - file.AsSpan().Count((byte)0) <= MaxFileLength / 2, "it is longer than any receipt");
            using var json = TextFile.OpenUtf8(file);
            var read = JsonSerializer.Deserialize(json, InAnyCase.Receipt) ?? throw new JsonException();
            _ = Decode(read);
            (receipt, fault) = (read, null);
            return true;
        }
        catch (FormatException wrong)
        {
            fault = wrong.Message;
            return false;
        }
        catch (JsonException wrong)
        {
            fault = $"it is not the JSON of a receipt, from line {wrong.LineNumber + 1 ?? 1} on";
            return false;
        }
    }

    /// <summary>
    /// Verifies a receipt that may come from anybody. Returns false also if a repair of the network may have undone it, or if keys that
    /// are no longer sealers could have forged it.
    /// </summary>
    /// <param name="receipt">The receipt.</param>
    /// <param name="network">The network, from a definition that you trust: see <see cref="NetworkName.Read"/>.</param>
    /// <param name="proof">
    /// What the receipt proves. After false it is null, unless it has <see cref="ReceiptProof.RestartedAt"/> or
    /// <see cref="ReceiptProof.ReplacedAt"/>.
    /// </param>
    /// <param name="fault">Why it proves nothing.</param>
    public static bool TryVerify(
        this Receipt receipt, ChainParameters network, [NotNullWhen(true)] out ReceiptProof? proof, [NotNullWhen(false)] out string? fault)
    {
        if (!receipt.HasVotesOfItsTime(network, out proof, out fault)) return false;
        var ask = $"ask a node with bloom tx {proof.Transaction.Id}";
        fault = proof switch
        {
            { ReplacedAt: { } at } => $"too few of its voters are still sealers from height {at} on, so old keys may have forged it: {ask}",
            { RestartedAt: { } at } => $"the entry with parent at height {at} may have undone its block: {ask}. "
                + "If that entry is an amendment, use a definition from bloom network export, which says so",
            _ => null,
        };
        return fault is null;
    }

    /// <summary>
    /// Returns whether a receipt has the valid votes of the sealers at its height. That shows on which network its transaction is, but not
    /// that the transaction is final: those sealers may be replaced, or their branch undone. Only <see cref="TryVerify"/> proves a payment.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static bool HasVotesOfItsTime(
        this Receipt receipt, ChainParameters network, [NotNullWhen(true)] out ReceiptProof? proof, [NotNullWhen(false)] out string? fault)
    {
        try
        {
            (proof, fault) = (Verify(receipt, network), null);
            return true;
        }
        catch (FormatException wrong)
        {
            (proof, fault) = (null, wrong.Message);
            return false;
        }
    }

    private static ReceiptProof Verify(Receipt receipt, ChainParameters network)
    {
        var (genesis, bytes, path, headers, votes, amendments, source) = Decode(receipt);
        Require(genesis == network.GenesisHash, $"it is of the network {genesis}, and {network.Name} is {network.GenesisHash}");

        Require(Transaction.TryParse(bytes, out var transaction, out _), "transaction does not have the bytes of a transaction");
        var header = BlockHeader.Read(headers[0]);
        Require(
            MerklePath.FindRoot(transaction.Id, receipt.Index, path) == header.MerkleRoot,
            "the transaction is not in the block of the first header");
        for (var i = 1; i < headers.Count; i++)
            Require(
                BlockHeader.Read(headers[i]).PrevHash == BlockHeader.HashOf(headers[i - 1]), $"header {i + 1} does not follow header {i}");
        Require(receipt.Height >= headers.Count, $"{headers.Count} headers cannot end at height {receipt.Height}");

        var definition = network.Definition is { } trusted ? Amend(trusted, amendments, receipt.Height) : null;
        var schedule = definition is null ? null : SealerSchedule.Of(definition);
        var list = schedule?.At(receipt.Height);
        Require(
            list is not null, $"by this definition, {network.Name} has no votes at height {receipt.Height}: it is forged, or {Outdated}");
        var ballot = new Ballot(VoteKind.Commit, receipt.Height, BlockHeader.HashOf(headers[^1]), list.Hash);
        var signers = votes.Where(vote => list.Contains(vote.Key) && SignatureCheck.Verifies(new VoteSet(ballot, vote), genesis))
            .Select(vote => vote.Key).Distinct().ToList();
        Require(
            signers.Count >= list.Quorum,
            $"block {receipt.Height} has valid commits of {signers.Count} sealers, and needs {list.Quorum}: "
                + $"it is forged, {(list.Parent is null ? "" : "its block was undone by an entry with parent, ")}or {Outdated}");
        Require(
            schedule!.Restarts.All(term => term.From != receipt.Height + 1 || term.List.Parent == ballot.Block),
            $"its block {receipt.Height} was undone: the definition names another one as parent");

        var (height, time) = (receipt.Height - headers.Count + 1, DateTimeOffset.FromUnixTimeSeconds(header.Timestamp));
        var spent = transaction.Inputs[0].Spends;
        var earlier = source is null ? null : ReadSource(spent, source);
        return new ReceiptProof(transaction, height, time, signers)
        {
            Payer = earlier?.Outputs[(int)spent.Index].Address,
            SourceOutputs = earlier is null ? [] : [.. Claim.ReadOutputs(earlier)],
            ReplacedAt = schedule.Terms.Reverse().TakeWhile(term => MayBeForged(term.List)).LastOrDefault()?.From,
            RestartedAt = definition!.Changes.FirstOrDefault(entry => entry.Height - 1 > receipt.Height && MayBeRepair(entry))?.Height,
        };

        // A forger chooses the height, and may have every retired key and those of as many present sealers as may lie.
        bool MayBeForged(SealerList later) => signers.Count(later.Contains) <= later.MayLie;

        bool MayBeRepair(SealerChange entry) =>
            entry is { Parent: not null, IsAmendment: false } && definition!.Amendments.All(proof => proof.Block != entry.Parent);
    }

    /// <summary>Returns the transaction that has made an output. The txid in the input proves its bytes.</summary>
    private static Transaction ReadSource(OutPoint spent, byte[] bytes) =>
        Transaction.TryParse(bytes, out var source, out _) && source.Id == spent.TxId && spent.Index < source.Outputs.Count
            ? source
            : throw new FormatException("source is not the transaction that the first input spends");

    /// <summary>Completes a trusted definition by the amendments of a receipt.</summary>
    /// <remarks>Only the last sealers can amend it. Otherwise a thief of the keys that it has replaced could bring them back.</remarks>
    private static NetworkDefinition Amend(NetworkDefinition trusted, List<byte[]> amendments, int height)
    {
        if (amendments.Count == 0 || SealerSchedule.Of(trusted).Terms is not [.., var last]) return trusted;

        // A later reward or fee rate would contradict an amendment, but says nothing about the votes.
        var network = trusted with { Changes = [.. trusted.Changes.Where(entry => entry.Height <= last.From)] };
        var before = 0;
        foreach (var (index, bytes) in amendments.Index())
        {
            try
            {
                var proof = AmendmentProof.Read(bytes);
                Require(proof.Height > before && proof.Height < height, "its height is not between the one before and the receipt's");
                before = proof.Height;
                if (proof.Height < last.From) continue;
                if (AmendmentRules.FindFault(proof, ChainParameters.Sealed(network), SignatureCheck.Verifies) is { } fault)
                    throw new FormatException(fault);
                network = AmendmentRules.Apply(network, proof) ?? throw new FormatException("the definition contradicts it");
            }
            catch (FormatException wrong)
            {
                throw new FormatException($"amendment {index + 1} is forged, or {Outdated}: {wrong.Message}", wrong);
            }
        }

        return network;
    }

    /// <exception cref="FormatException">A field is missing, or is not written as it should be.</exception>
    private static (Hash256 Genesis, byte[] Transaction, List<Hash256> Path, List<byte[]> Headers, List<Vote> Votes, List<byte[]> Proofs,
        byte[]? Source) Decode(Receipt receipt) =>
    (
        ReadHash(receipt.Network, "network"),
        ReadBytes(receipt.Transaction, "transaction", length: null),
        [.. ReadList(receipt.Path, "path", 0, MerklePath.MaxLength).Select(hash => ReadHash(hash, "a hash of path"))],
        [.. ReadList(receipt.Headers, "headers", 1, MaxHeaders).Select(header => ReadBytes(header, "a header", BlockHeader.Length))],
        [
            .. ReadList(receipt.Votes, "votes", 0, VoteSet.MaxVotes)
                .Select(vote => new Vote(ReadHash(vote?.Key, "a key"), ReadBytes(vote?.Signature, "a signature", Vote.SignatureLength))),
        ],
        [.. ReadList(receipt.Amendments ?? [], "amendments", 0, MaxAmendments).Select(hex => ReadBytes(hex, "an amendment", null))],
        receipt.Source is null ? null : ReadBytes(receipt.Source, "source", length: null));

    private static IReadOnlyList<T> ReadList<T>(IReadOnlyList<T>? list, string name, int least, int most)
    {
        Require(list is not null && list.Count >= least && list.Count <= most, $"{name} is not a list of {least} to {most} entries");
        return list;
    }

    private static Hash256 ReadHash(string? hex, string name) => new(ReadBytes(hex, name, Hash256.Length));

    private static byte[] ReadBytes(string? hex, string name, int? length)
    {
        Require(hex is not null, $"{name} is missing");
        var bytes = new byte[hex.Length / 2];
        var isHex = Convert.FromHexString(hex, bytes, out _, out _) == OperationStatus.Done;
        Require(
            isHex && bytes.Length == (length ?? bytes.Length),
            $"{name} is not {(length is null ? "an even number of" : 2 * length)} hexadecimal digits");
        return bytes;
    }

    private static void Require([DoesNotReturnIf(false)] bool holds, string fault)
    {
        if (!holds) throw new FormatException(fault);
    }
}

/// <summary>What a valid receipt proves: that a transaction is in a final block.</summary>
/// <param name="Transaction">The transaction. Its txid does not cover its signatures, so the receipt says nothing about those.</param>
/// <param name="Height">The height of its block.</param>
/// <param name="Time">The timestamp of its block.</param>
/// <param name="Sealers">The sealers that have committed that block or a later one.</param>
public sealed record ReceiptProof(Transaction Transaction, int Height, DateTimeOffset Time, IReadOnlyList<Hash256> Sealers)
{
    /// <summary>The owner of the first input; null for a coinbase, and for a receipt without <see cref="Receipt.Source"/>.</summary>
    public Hash256? Payer { get; init; }

    /// <summary>Who was paid, with the references. If <see cref="Payer"/> is null, the change is among them.</summary>
    public IReadOnlyList<Payee> Payees => [.. Claim.ReadOutputs(Transaction).Where(output => !IsChange(output))];

    /// <summary>The units that return to the payer without a reference; 0 if <see cref="Payer"/> is null.</summary>
    public UInt128 Change => Funds.Sum(Claim.ReadOutputs(Transaction).Where(IsChange));

    /// <summary>Whom <see cref="Receipt.Source"/> has paid. The receipt discloses them, but they are no part of its payment.</summary>
    public IReadOnlyList<Payee> SourceOutputs { get; init => field = value ?? []; } = [];

    /// <summary>
    /// The height from which the voters who are still sealers no longer outnumber the sealers that may lie; null if they do. The votes are
    /// valid, but a thief of old keys could have made them. Only a node can tell.
    /// </summary>
    public int? ReplacedAt { get; init; }

    /// <summary>
    /// The height of a repair whose <c>parent</c> is above the receipt's last header; null if there is none. The votes are
    /// valid, but their block may be on the branch that lost. Only a node can tell.
    /// </summary>
    public int? RestartedAt { get; init; }

    private bool IsChange(Payee output) => output.Address == Payer && output.Reference is null;
}
