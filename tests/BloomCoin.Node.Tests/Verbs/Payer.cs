using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Verbs;

/// <summary>Pays from key 0 of the reference chain to key 1. No block follows.</summary>
internal sealed class Payer
{
    private readonly TestNode _node;
    private readonly string _file;
    private readonly Hash256 _recipient;

    public Payer(TestNode node, string file)
    {
        (_node, _file) = (node, file);
        using var key = ReferenceBalances.Key(0);
        using var other = ReferenceBalances.Key(1);
        KeyFile.Create(file, key);
        _recipient = other.Address;
    }

    public Task<IReadOnlyDictionary<string, string>> Pay(params string[] options) => VerbOutput.Facts(_node, Words(options));

    /// <summary>Pays without an id. On mainnet, a second order would wait for the block of the first.</summary>
    public async Task<IReadOnlyDictionary<string, string>> SignAndSend(params string[] options)
    {
        var signed = await Pay([.. options, "--dry-run"]);
        await VerbOutput.Facts(_node, "send", signed["raw"]);
        return signed;
    }

    public Task<(int Code, string Line)> Try(params string[] options) => Bloom.Run(_node, Words(options));

    private string[] Words(string[] options) => ["pay", _file, _recipient.ToString(), "--no-wait", .. options];
}
