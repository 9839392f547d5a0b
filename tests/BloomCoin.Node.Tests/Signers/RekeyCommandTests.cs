using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Documentation;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Signers;

/// <summary>What bloom does with key files and drafts, at an only sealer. TreasuryPageTests has the usual way.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class RekeyCommandTests(RekeyCommandTests.Sealer sealer) : IClassFixture<RekeyCommandTests.Sealer>, IDisposable
{
    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-rekey-");
    private RelayedNetwork _network = sealer.Network;

    private string Payee => AddressText.Format(_network.Files.Keys[0].Address);

    public void Dispose() => _folder.Delete(recursive: true);

    private string Network => $"--network {_network.Files.Network}";

    [Fact]
    public async Task A_key_file_is_changed_only_if_the_change_can_be_made_and_gets_the_journal()
    {
        await Expect(0, "", "keygen old.key", "keygen new.key", "keygen used.key");
        var unused = await File.ReadAllTextAsync(PathOf("new.key"));
        await Expect(1, "has no coins", "rekey old.key new.key");
        await Fund("old.key", "used.key");
        await Expect(1, "is in use", "rekey old.key used.key");
        await Expect(2, "the same key", "rekey old.key old.key");
        Assert.Equal(unused, await File.ReadAllTextAsync(PathOf("new.key")));

        await File.WriteAllTextAsync(PathOf("old.key.journal"), "BloomCoin payment journal 1\n");
        await Expect(0, "final", $"pay old.key {Payee} 0.0001 --id one", "rekey old.key new.key", "rekey old.key new.key");
        Assert.Equal(await File.ReadAllTextAsync(PathOf("old.key.journal")), await File.ReadAllTextAsync(PathOf("new.key.journal")));
        await Expect(0, "paid before", $"pay new.key {Payee} 0.0001 --id one");
        await Expect(1, "does not sign for", $"pay old.key {Payee} 0.0001 --id two", "rekey old.key third.key");
        await Expect(2, "does not sign for", "cancel old.key two");
        Assert.False(File.Exists(PathOf("third.key")));
        await Expect(0, "final", $"pay new.key {Payee} 0.0001 --id two");

        using var store = NodeStore.Sqlite();
        var start = await Record.ExceptionAsync(() => HostedNode.Start(
            new NodeSettings(store, _network.Files.Network, null, 100) { More = [$"--Bloom:Mining:KeyFile={PathOf("new.key")}"] }));
        Assert.Contains("it signs payments for the address", start?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_run_that_has_crashed_after_it_stored_the_new_key_is_completed_and_a_generated_key_keeps_the_password()
    {
        using PrivateKey old = PrivateKey.Generate(), plain = PrivateKey.Generate(), next = plain.For(old.Address);
        KeyFile.Create(PathOf("old.key"), old);
        KeyFile.Create(PathOf("new.key"), next, "y");
        await Fund("old.key");
        await Expect(0, $"{next.PublicKey}", "address new.key", "rekey old.key new.key", "balance old.key");
        await Expect(0, "final", "rekey new.key third.key", "rekey new.key third.key", $"pay third.key {Payee} 0.0001");
        Assert.Null(KeyFile.Read(PathOf("third.key")).Key);
    }

    [Fact]
    public async Task A_new_key_removes_the_key_of_a_thief_after_a_question_and_the_old_key_never_signs_again()
    {
        await Expect(0, "", "keygen old.key", "keygen thief.key");
        await Fund("old.key");
        await Expect(0, "bloom: signers 1", "balance old.key", "signers old.key old.key thief.key --threshold 1 --draft c.json");
        await Expect(0, "", $"sign c.json old.key thief.key --yes {Network}", "submit c.json");
        Assert.Contains("add --yes", (await Bloom.Run(_network[0], WordsOf("rekey old.key new.key"))).Line, StringComparison.Ordinal);
        Assert.False(File.Exists(PathOf("new.key")));

        var thief = KeyFile.ReadAddress(PathOf("thief.key"), () => null).Address;
        await Expect(0, $"the key {thief} signs for this address too", "rekey old.key new.key");
        await Expect(0, "bloom: signers 3", "balance new.key");
        await Expect(1, "has signed for this address before", "rekey new.key old.key", "rekey new.key thief.key");
        await Expect(1, "is an address whose key is", "signers thief.key old.key --threshold 1 --draft d.json");
        await Expect(1, "amendment", $"rekey {_network.Files.KeyPath(0)} other.key");

        await using var client = await Bloom.Connect(_network[0]);
        using PrivateKey present = KeyFile.Read(PathOf("new.key")).Key!, stolen = KeyFile.Read(PathOf("thief.key")).Key!;
        using var back = stolen.For(present.Address);
        using var wallet = client.Node.OpenWallet(present);
        Assert.Contains("before", (await Assert.ThrowsAsync<PaymentException>(() => wallet.Rekey(back))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_draft_of_a_table_overwrites_nothing_and_is_refused_when_it_is_altered_foreign_or_unsigned()
    {
        await Expect(0, "", "keygen a.key", "keygen b.key", "keygen c.key");
        await Fund("a.key");
        const string Change = "signers a.key a.key b.key --threshold 2 --draft change.json";
        Assert.Contains("add --yes", (await Bloom.Run(_network[0], WordsOf(Change))).Line, StringComparison.Ordinal);
        await Expect(0, "one lost key locks", Change, $"sign change.json a.key b.key --yes {Network}");
        await Expect(0, "2 of 2 keys is final", "submit change.json", "submit change.json");
        await Expect(1, "--draft", $"pay a.key {Payee} 0.0001");

        await File.WriteAllLinesAsync(PathOf("t.csv"), Enumerable.Range(1, 6000).Select(row => $"{Payee},0.00000001"));
        await Expect(2, "the file exists", "pay a.key --file t.csv --id wages --draft c.key");
        const string Write = "pay a.key --file t.csv --id wages --draft t.json";
        await Expect(0, "6000", Write, $"sign t.json b.key {Network}");
        await Expect(0, "by 1 more of the signers", Write);
        await Expect(1, "1 more of the signers", "submit t.json");
        await Expect(1, "is no signer", $"sign t.json c.key {Network}");
        await Expect(2, "add --network", "sign t.json a.key");
        await Expect(0, "as its author says", "sign t.json");
        await Expect(1, "it is for the network", "sign t.json a.key --network devnet");
        var text = await File.ReadAllTextAsync(PathOf("t.json"));
        await File.WriteAllTextAsync(PathOf("altered.json"), text.Replace("\"wages\"", "\"bonus\"", StringComparison.Ordinal));
        await Expect(2, "damaged, altered or no draft", "sign altered.json a.key", "submit altered.json", "submit t.csv");

        await Expect(0, "bloom submit", $"sign t.json a.key {Network}");
        await Task.WhenAll(Expect(0, "6000 payees are paid", "submit t.json"), Expect(0, "6000 payees are paid", "submit t.json"));
        await Expect(1, "paid already", Write);
    }

    [Fact]
    public async Task Without_votes_a_draft_has_no_receipt_and_is_signed_for_the_network_that_its_author_names()
    {
        await using var network = _network = new(nodes: 1, plain => plain with { Quorum = null, HasSigners = true });
        await network.Start(0);
        await Expect(0, "", "keygen a.key", $"pay {network.Files.KeyPath(0)} a.key 0.009 --no-wait");
        await Expect(0, "", $"pay a.key {Payee} 0.0001 --id one --draft one.json");

        await Expect(1, "it is for the network", "sign one.json a.key --network devnet");
        await Expect(0, "as its author says", $"sign one.json a.key {Network}");
    }

    [Fact, Trait("Needs", "Python")]
    public async Task The_Python_sample_pays_with_a_new_key_and_says_what_other_keys_need()
    {
        await Expect(0, "", "keygen my.key", "keygen b.key");
        await Fund("my.key");
        await Expect(0, "final", "rekey my.key new.key");
        Assert.Matches("^nothing was paid: this key does not sign for", (await Pay("one")).Lines);
        File.Move(PathOf("new.key"), PathOf("my.key"), overwrite: true);
        Assert.Equal(0, (await Pay("one")).Code);

        await Expect(0, "", "signers my.key my.key b.key --threshold 2 --draft c.json");
        await Expect(0, "", $"sign c.json my.key b.key --yes {Network}", "submit c.json");
        Assert.EndsWith("with --draft", (await Pay("two")).Lines, StringComparison.Ordinal);

        Task<(int Code, string Lines)> Pay(string id) =>
            PythonPayer.Run(new Uri($"http://{_network[0].Ports.HttpEndpoint}/"), _folder.FullName, [id, Payee, "5"]);
    }

    private string PathOf(string name) => Path.Combine(_folder.FullName, name);

    private string[] WordsOf(string command) =>
        [.. command.Split(' ').Select(word => Path.GetExtension(word) is ".key" or ".json" or ".csv" ? PathOf(word) : word)];

    private Task Fund(params string[] keys) =>
        Expect(0, "final", [.. keys.Select(key => $"pay {_network.Files.KeyPath(0)} {key} 0.009")]);

    /// <summary>Runs commands for a person who types "y" as each answer and password.</summary>
    private async Task Expect(int code, string text, params string[] commands)
    {
        foreach (var command in commands)
        {
            var (ended, output) = await Bloom.RunAndType(_network[0], "y", WordsOf(command));
            Assert.True(
                ended == code && output.Contains(text, StringComparison.OrdinalIgnoreCase),
                $"{command} ended with {ended}: {output[^Math.Min(output.Length, 900)..]}");
        }
    }

    public sealed class Sealer : IAsyncLifetime
    {
        internal RelayedNetwork Network { get; } =
            new(nodes: 1, plain => plain with { Quorum = 1, MinBlockTimeMs = 200, HasSigners = true });

        public async ValueTask InitializeAsync() => await Network.Start(0);

        public ValueTask DisposeAsync() => Network.DisposeAsync();
    }
}
