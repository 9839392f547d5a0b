using System.ComponentModel;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Rules;
using BloomCoin.Phases;

namespace BloomCoin.Chain;

/// <summary>A network's chain: its first block and its rules.</summary>
public sealed class ChainParameters
{
    private readonly string _name;
    private readonly Lock _lock = new();
    private TaskCompletionSource _redefined = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ChainParameters(string name, uint blockSeconds, Block genesis, IRuleSet rules) =>
        (_name, BlockSeconds, Genesis, Rules, FileDefinition) = (name, blockSeconds, genesis, rules, (rules as SealedRules)?.Network);

    /// <summary>The network of the original program: a block every seven minutes. This node follows it but cannot mine on it.</summary>
    public static ChainParameters Mainnet { get; } = Unsealed("mainnet", genesisTimestamp: 1_700_000_000, blockSeconds: 420);

    /// <summary>The sealed network for development: a block every five seconds.</summary>
    public static ChainParameters Devnet { get; } = Sealed(NetworkDefinition.Devnet);

    /// <summary>The name that is shown to people.</summary>
    public string Name => Definition?.Name ?? _name;

    /// <summary>The target time between two blocks, in seconds (rule 5).</summary>
    public uint BlockSeconds { get; }

    /// <summary><see cref="BlockSeconds"/> as a time span.</summary>
    public TimeSpan BlockTime => TimeSpan.FromSeconds(BlockSeconds);

    /// <summary>The time between two blocks while there is nothing to confirm; null if blocks never pause. A policy of sealers, not a rule.</summary>
    public TimeSpan? IdleTime => Definition?.IdleTime is { } seconds ? TimeSpan.FromSeconds(seconds) : null;

    /// <summary>The time between two blocks while payments wait; null on a network without fast blocks.</summary>
    public TimeSpan? MinBlockTime => Definition?.MinBlockTimeMs is { } fast ? TimeSpan.FromMilliseconds(fast) : null;

    /// <summary>What people read after amounts.</summary>
    public string Symbol => Definition?.Symbol ?? NetworkDefinition.DefaultSymbol;

    /// <summary>The block at height 0.</summary>
    public Block Genesis { get; }

    /// <summary>The transaction that creates the allocations of the definition; null if there are none. People see it as the transaction of block 0.</summary>
    public Transaction? GenesisTransaction { get; private init; }

    /// <summary>The hash of the block at height 0. It identifies the network.</summary>
    public Hash256 GenesisHash => Genesis.Hash;

    /// <summary>The rules in which this network differs from others.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public IRuleSet Rules { get; }

    /// <summary>The definition of a sealed network, with the amendments that it has adopted; null for mainnet.</summary>
    public NetworkDefinition? Definition => (Rules as SealedRules)?.Network;

    /// <summary>The definition as it was given, without amendments; null for mainnet.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public NetworkDefinition? FileDefinition { get; private set; }

    /// <summary>All that <see cref="Adopt"/> has got, also those that a later file contradicts.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public IReadOnlyList<AmendmentProof> Proofs { get; private set; } = [];

    /// <summary>Completes when <see cref="Definition"/> is replaced the next time. Read it before the definition.</summary>
    public Task Redefined => Volatile.Read(ref _redefined).Task;

    /// <summary>The file from which the host has read the definition; null if it is built in.</summary>
    public string? File { get; set; }

    /// <inheritdoc cref="BlockPace.MostHeights"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int Heights(int seconds) => Definition?.GetPace().MostHeights(seconds) ?? seconds;

    /// <summary>Replaces the definition by a newer one of the same network (spec/networks 1.5). It holds for all blocks that are checked from now on.</summary>
    /// <exception cref="ArgumentException">The definition has another identity.</exception>
    public void Redefine(NetworkDefinition definition)
    {
        if (Rules is not SealedRules rules || definition.ComputeIdentity() != rules.Network.ComputeIdentity())
            throw new ArgumentException($"it defines another network than {Name}", nameof(definition));
        lock (_lock) Set(definition, Proofs, AmendmentRules.Complete(definition, Proofs));
    }

    /// <summary>Completes the definition by amendments (spec/amendments 4). The caller has checked their proofs.</summary>
    /// <exception cref="InvalidOperationException">The network has no definition.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void Adopt(params IEnumerable<AmendmentProof> proofs)
    {
        using var locked = _lock.EnterScope();
        var all = Proofs.UnionBy(proofs, proof => proof.Block).ToList();
        if (all.Count == Proofs.Count) return;
        var file = FileDefinition ?? throw new InvalidOperationException($"{Name} has no sealers");

        // A node that joins adopts hundreds one by one, so a later amendment is applied to the result of the earlier ones.
        var added = all[Proofs.Count..];
        var isLater = Proofs.Count > 0 && added.Min(proof => proof.Height) > Proofs.Max(proof => proof.Height);
        if (isLater) Set(file, all, AmendmentRules.Extend(Definition! with { Members = file.Members }, added));
        else Set(file, all, AmendmentRules.Complete(file, all));
    }

    /// <summary>Returns the parameters of a sealed network.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static ChainParameters Sealed(NetworkDefinition definition)
    {
        var genesis = Chain.Genesis.Create(definition.GenesisTime, definition.ComputeIdentity());
        return new ChainParameters(definition.Name, definition.BlockTime, genesis, new SealedRules(definition, genesis.Hash))
        {
            GenesisTransaction = definition.CreateGenesisTransaction(),
        };
    }

    /// <summary>Returns the parameters of a network with the rules of the original program. Besides mainnet, only tests need one.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static ChainParameters Unsealed(string name, uint genesisTimestamp, uint blockSeconds) =>
        new(name, blockSeconds, Chain.Genesis.Create(genesisTimestamp, default), new MainnetRules(blockSeconds));

    private void Set(NetworkDefinition file, IReadOnlyList<AmendmentProof> proofs, NetworkDefinition completed)
    {
        (FileDefinition, Proofs, ((SealedRules)Rules).Network) = (file, proofs, completed);
        Interlocked.Exchange(ref _redefined, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }
}

/// <summary>Computes the first block of a network (spec/chain 6.2).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Genesis
{
    private const double LastPhase = 0.1;

    private const uint Nonce = 7;

    /// <summary>
    /// Creates the block: 63 oscillators evenly spread from 0 to 0.1, their r and psi repeated for rounds 0 to 6, and no transactions.
    /// </summary>
    /// <param name="timestamp">Unix seconds.</param>
    /// <param name="identity">The identity of a sealed network; zero on mainnet. It takes the place of the merkle root.</param>
    public static Block Create(uint timestamp, Hash256 identity)
    {
        Span<double> phases = stackalloc double[Constants.Oscillators];
        Span<float> rounded = stackalloc float[Constants.Oscillators];
        for (var i = 0; i < phases.Length; i++)
        {
            phases[i] = i == phases.Length - 1 ? LastPhase : i * (LastPhase / (phases.Length - 1));
            rounded[i] = (float)phases[i];
        }

        var order = OrderParameter.Of(phases);
        var (r, psi) = ((float)order.R, (float)order.Psi);
        Span<float> rounds = stackalloc float[2 * Constants.RequiredRounds];
        rounds[..Constants.RequiredRounds].Fill(r);
        rounds[Constants.RequiredRounds..].Fill(psi);

        var certificate = Certificate.Create(0, rounds[..Constants.RequiredRounds], rounds[Constants.RequiredRounds..], rounded);
        var header = new BlockHeader(1, default, identity, timestamp, Constants.EasiestDifficulty, Nonce, r, psi, Constants.Oscillators);
        return Block.Create(header, certificate, []);
    }
}
