using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Tests.Commands;

public sealed class NetworkCommandTests : IDisposable
{
    private readonly TestApp _app = new(node: null);   // definitions need no node

    private string Folder => _app.PathOf("shop");

    private string Prefix => Folder + Path.DirectorySeparatorChar;

    public void Dispose() => _app.Dispose();

    [Fact]
    public async Task A_new_network_has_a_definition_and_a_key_for_each_sealer()
    {
        Assert.Equal(0, await _app.Run("network", "new", Folder, "--sealers", "3", "--block-time", "10s", "--seed", "203.0.113.7:8333", "--seed", "seed.example.org:8333"));
        Assert.Equal(
            ["network.json", "sealer-1.key", "sealer-2.key", "sealer-3.key"],
            Directory.GetFiles(Folder).Except(Directory.GetFiles(Folder, "first-start-*")).Select(file => Path.GetFileName(file))
                .Order(StringComparer.Ordinal));

        var network = NetworkDefinition.Parse(await File.ReadAllBytesAsync(Path.Combine(Folder, "network.json")));
        Assert.Equal(("shop", 10u, _app.Time.GetUtcNow().ToUnixTimeSeconds()), (network.Name, network.BlockTime, network.GenesisTime));
        Assert.Equal(["203.0.113.7:8333", "seed.example.org:8333"], network.Seeds);
        Assert.Equal(3, network.Sealers.Distinct().Count());
        for (var i = 0; i < 3; i++)
        {
            var path = Path.Combine(Folder, $"sealer-{i + 1}.key");
            var (key, fault) = KeyFile.Read(path);
            Assert.Null(fault);
            using (key) Assert.Equal(network.Sealers[i], key!.Address);
            if (!OperatingSystem.IsWindows()) Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
        }
    }

    [Fact]
    public async Task Coins_belong_to_a_key_of_their_own_and_blocks_create_no_others()
    {
        Assert.Equal(0, await _app.Run("network", "new", Folder, "--sealers", "3", "--coins", "30000000.5"));
        var network = NetworkDefinition.Parse(await File.ReadAllBytesAsync(Path.Combine(Folder, "network.json")));
        using var treasury = KeyFile.Read(Path.Combine(Folder, "treasury.key")).Key!;
        Assert.Equal((0ul, 300u, "BLOOM"), (network.Reward, network.IdleTime, network.Symbol));
        Assert.Equal([new(Constants.MaxAmount, treasury.Address), new(900_000_050_000_000, treasury.Address)], network.Allocations);
        Assert.Contains($"  bloom pay {Prefix}treasury.key ADDRESS 1.5\n", _app.Output.ReplaceLineEndings("\n"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_demo_network_never_pauses_and_gives_coins_to_the_key_of_the_devnet()
    {
        Assert.Equal(0, await _app.Run("network", "new", Folder, $"@{Testing.RepositoryFile.Path("deploy", "local", "demo-network.rsp")}"));
        var network = NetworkDefinition.Parse(await File.ReadAllBytesAsync(Path.Combine(Folder, "network.json")));
        using var devnet = PrivateKey.OfDevnet();
        Assert.Null(network.IdleTime);
        Assert.Contains(new(100_000_000_000_000, devnet.Address), network.Allocations);
    }

    [Fact]
    public async Task Coins_can_belong_to_others_who_are_named_or_in_a_table()
    {
        var payees = _app.FileWith(System.Text.Encoding.UTF8.GetBytes($"address;amount;reference\n{TestApp.Alice};1,25;Alice\n{TestApp.Bob};2;Bob\n"));
        Assert.Equal(0, await _app.Run(
            "network", "new", Folder, "--sealers", "1", "--allocate", $"{TestApp.Bob}=7", "--allocate", payees, "--reward", "2.5", "--idle-time", "1m", "--symbol", "SHOP"));
        var network = NetworkDefinition.Parse(await File.ReadAllBytesAsync(Path.Combine(Folder, "network.json")));
        Assert.Equal((250_000_000ul, 60u, "SHOP"), (network.Reward, network.IdleTime, network.Symbol));
        Assert.Equal([new(700_000_000, TestBlocks.Bob), new(125_000_000, TestBlocks.Alice), new(200_000_000, TestBlocks.Bob)], network.Allocations);
        Assert.False(File.Exists(Path.Combine(Folder, "treasury.key")));
        Assert.Equal("2.50000000 SHOP a block", _app.Fact("reward"));
    }

    [Fact]
    public async Task First_coins_of_several_signers_have_an_output_for_each_signature_and_an_address_that_wallets_pay()
    {
        var signers = new SignerSet(2, Enumerable.Range(0, 3).Select(number => TestBlocks.VectorKey(number).Address));
        var (keys, address) = (string.Join(',', signers.Keys.Select(AddressText.Format)), signers.DeriveAddress());
        string[] mistakes = [$"4:{keys}=5", $"x:{keys}=5", $"2:{keys},{signers.Keys[0]}=5", $"2:{keys}0=5", $"2:{keys}=0.00000001"];
        foreach (var wrong in mistakes)
            Assert.Equal(2, await _app.Run("network", "new", Folder, "--sealers", "1", "--allocate", wrong));

        Assert.Equal(0, await _app.Run("network", "new", Folder, "--sealers", "1", "--allocate", $"2:{keys}=0.00000005"));
        var network = NetworkDefinition.Parse(await File.ReadAllBytesAsync(Path.Combine(Folder, "network.json")));
        Assert.Equal([new(2, address), new(3, address)], network.Allocations);
        Assert.Equal(signers, network.FirstSigners[address]);
        Assert.Equal($"2 of 3 keys sign for {AddressText.Format(address)} at first", _app.Fact("shared"));
        Assert.StartsWith(AddressText.Format(address), _app.Fact("allocation"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_first_signer_is_the_key_of_its_file_and_never_an_address_with_several_signers()
    {
        using PrivateKey plain = TestBlocks.VectorKey(0), key = plain.For(TestBlocks.Alice);
        KeyFile.Create(_app.PathOf("my.key"), key);
        var signers = new SignerSet(1, [key.PublicKey, TestBlocks.Bob]);
        string[] create = ["network", "new", Folder, "--sealers", "1", "--allocate", $"1:{_app.PathOf("my.key")},{TestApp.Bob}=5"];
        Assert.Equal(2, await _app.Run([.. create, "--allocate", $"1:{AddressText.Format(signers.DeriveAddress())}=5"]));
        Assert.Equal(0, await _app.Run(create));
        var network = NetworkDefinition.Parse(await File.ReadAllBytesAsync(Path.Combine(Folder, "network.json")));
        Assert.Equal([signers], network.FirstSigners.Values);
    }

    [Fact]
    public async Task A_table_of_allocations_is_read_in_the_symbol_of_the_new_network_and_says_what_was_ignored()
    {
        var table = _app.PathOf("owners.csv");
        await File.WriteAllTextAsync(table, $"{TestApp.Alice};1 SHOP;Ann\naddress;amount;name\n{TestApp.Bob};2;Ben");
        Assert.Equal(2, await _app.Run("network", "new", Folder, "--sealers", "1", "--allocate", table));
        Assert.Contains("line 1: 1 SHOP is not an amount in BLOOM", _app.Error, StringComparison.Ordinal);

        Assert.Equal(0, await _app.Run("network", "new", Folder, "--sealers", "1", "--allocate", table, "--symbol", "SHOP"));
        Assert.Equal(($"{table}: 2 rows with 3.00000000 SHOP", "the column \"name\""), (_app.Fact("table"), _app.Fact("ignored")));
    }

    [Fact]
    public async Task A_table_of_allocations_with_two_amounts_needs_the_name_of_one()
    {
        var table = _app.PathOf("owners.csv");
        await File.WriteAllTextAsync(table, $"address;amount;net\n{TestApp.Bob};3;2");
        Assert.Equal(2, await _app.Run("network", "new", Folder, "--sealers", "1", "--allocate", table));
        Assert.Equal(0, await _app.Run("network", "new", Folder, "--sealers", "1", "--allocate", table, "--amount-column", "net"));
        Assert.Equal($"{table}: 1 rows with 2.00000000 BLOOM", _app.Fact("table"));
    }

    [Fact]
    public async Task Without_coins_the_definition_says_nothing_about_them()
    {
        Assert.Equal(0, await _app.Run("network", "new", Folder, "--sealers", "1"));
        using var file = JsonDocument.Parse(await File.ReadAllBytesAsync(Path.Combine(Folder, "network.json")));
        Assert.Equal(["name", "genesisTime", "blockTime", "sealers", "quorum", "claims", "signers"], file.RootElement.EnumerateObject()
            .Select(field => field.Name));
    }

    [Theory, InlineData(true, "./dev network", "./dev run"), InlineData(false, "bloom network run", "bloomcoin")]
    public async Task The_output_says_how_to_start_the_nodes_and_what_is_secret(bool isInClone, string runAll, string runOne)
    {
        if (isInClone) _app.Variables["BLOOM_IN_CLONE"] = "1";
        Assert.Equal(0, await _app.Run("network", "new", Folder, "--sealers", "3"));
        Assert.Contains($"  {runAll} {Folder}\n", _app.Output.ReplaceLineEndings("\n"), StringComparison.Ordinal);
        for (var i = 1; i <= 3; i++)
        {
            var command = $"  {runOne} --Bloom:Network={Prefix}network.json --Bloom:Mining:KeyFile={Prefix}sealer-{i}.key\n";
            Assert.Contains(command, _app.Output.ReplaceLineEndings("\n"), StringComparison.Ordinal);
        }

        Assert.Contains("2 of the 3 keys controls the network, and 1 can be enough to undo", _app.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("Warning", _app.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("seed", _app.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task With_seeds_the_commands_listen_where_other_nodes_look_for_them()
    {
        string[] seeds = ["127.0.0.1:31000", "203.0.113.7:8333", "shop.example.org:9000", "[2001:4860::1]:8333"];
        Assert.Equal(0, await _app.Run(["network", "new", Folder, "--sealers", "5", .. seeds.SelectMany(seed => new[] { "--seed", seed })]));
        string[] settings =
        [
            " --Bloom:Gateway:Listen=127.0.0.1:31000",
            " --Bloom:Gateway:Listen=0.0.0.0:8333 --Bloom:Gateway:ExternalAddress=203.0.113.7:8333",
            " --Bloom:Gateway:Listen=0.0.0.0:9000",
            " --Bloom:Gateway:Listen=[::]:8333 --Bloom:Gateway:ExternalAddress=[2001:4860::1]:8333",
            "",
        ];
        for (var i = 0; i < settings.Length; i++)
            Assert.Contains($"{Prefix}sealer-{i + 1}.key{settings[i]}\n", _app.Output.ReplaceLineEndings("\n"), StringComparison.Ordinal);
        Assert.Equal(["203.0.113.7:8333", "shop.example.org:9000"], seeds.Where(seed => _app.Output.Contains($"Warning: {seed} is an address for examples", StringComparison.Ordinal)));
    }

    [Theory, InlineData("1", true), InlineData("3", false)]
    public async Task Every_network_comes_with_its_first_start_and_an_only_sealer_with_what_a_lost_disk_means(string sealers, bool isSaid)
    {
        Assert.Equal(0, await _app.Run("network", "new", Folder, "--sealers", sealers));
        Assert.Equal(isSaid, _app.Output.Contains("If its disk is lost, so are the final payments", StringComparison.Ordinal));
        Assert.Matches("(?s)within a day.* bloom network begin", _app.Output);
        Assert.Single(Directory.GetFiles(Folder, "first-start-*"));
    }

    [Fact]
    public async Task Two_sealers_cause_a_warning()
    {
        Assert.Equal(0, await _app.Run("network", "new", Folder, "--sealers", "2"));
        Assert.Contains("Warning: both sealers must run.", _app.Output, StringComparison.Ordinal);
        Assert.Equal("2, of which 2 must run; 0 may fail", _app.Fact("sealers"));
    }

    [Fact]
    public async Task A_network_is_never_overwritten()
    {
        Assert.Equal(0, await _app.Run("network", "new", Folder, "--sealers", "1"));
        var before = await File.ReadAllTextAsync(Path.Combine(Folder, "sealer-1.key"));
        Assert.Equal(2, await _app.Run("network", "new", Folder, "--sealers", "1"));
        Assert.Equal($"bloom: cannot write {Folder}: it exists, and networks are never overwritten{Environment.NewLine}", _app.Error);
        Assert.Equal(before, await File.ReadAllTextAsync(Path.Combine(Folder, "sealer-1.key")));
    }

    [Theory, InlineData("Shop"), InlineData("my shop"), InlineData("devnet"), InlineData("a.b")]
    public async Task An_invalid_name_creates_nothing(string name)
    {
        Assert.Equal(2, await _app.Run("network", "new", _app.PathOf(name), "--sealers", "1"));
        Assert.StartsWith($"bloom: cannot create the network: name = \"{name}\"; accepted: ", _app.Error, StringComparison.Ordinal);
        Assert.False(Path.Exists(_app.PathOf(name)));
    }

    [Theory]
    [InlineData("Option '--sealers' is required")]
    [InlineData("0 is not a whole number from 1 to 100", "--sealers", "0")]
    [InlineData("101 is not a whole number from 1 to 100", "--sealers", "101")]
    [InlineData("1s is not a duration from 2s to 1h", "--sealers", "3", "--block-time", "1s")]
    [InlineData("61m is not a duration from 2s to 1h", "--sealers", "3", "--block-time", "61m")]
    [InlineData("--seed example.org is not HOST:PORT", "--sealers", "3", "--seed", "example.org")]
    [InlineData("1.5.5 is not an amount in coins", "--sealers", "3", "--coins", "1.5.5")]
    [InlineData("allocations = 90000001 coins together; accepted: at most 90000000", "--sealers", "3", "--coins", "90000001")]
    [InlineData("reward = 1001; accepted: 0 to 1000 coins", "--sealers", "3", "--reward", "1001")]
    [InlineData("11m is not a duration from 2s to 10m", "--sealers", "3", "--idle-time", "11m")]
    [InlineData("symbol = \"shop\"; accepted: 1 to 8 of A-Z and 0-9, a letter first", "--sealers", "3", "--symbol", "shop")]
    [InlineData("f8ec1bcac7a10864e618e456fc0937a99840fcf7f0ab9335e312ae888c1c2d20 is nobody's address", "--sealers", "3", "--allocate", "f8ec1bcac7a10864e618e456fc0937a99840fcf7f0ab9335e312ae888c1c2d20=1")]
    [InlineData("cannot read nobody.csv", "--sealers", "3", "--allocate", "nobody.csv")]
    public async Task An_invalid_option_exits_2_with_what_is_accepted(string error, params string[] options)
    {
        Assert.Equal(2, await _app.Run(["network", "new", Folder, .. options]));
        Assert.Contains(error, _app.Error, StringComparison.Ordinal);
        Assert.False(Path.Exists(Folder));
    }

    [Fact]
    public async Task A_definition_is_explained()
    {
        var keys = Enumerable.Range(0, 5).Select(n => TestBlocks.VectorKey(n).Address).ToList();
        var network = new NetworkDefinition("shop", 1_767_225_600, 5, keys[..3], [new SealerChange(5000, keys)], ["203.0.113.7:8333"]);
        Assert.Equal(0, await _app.Run("network", "show", _app.FileWith(System.Text.Encoding.UTF8.GetBytes(network.ToJson()))));
        Assert.Equal(
            $"""
            network          shop
            genesis          {ChainParameters.Sealed(network).GenesisHash}
            genesis_time     2026-01-01T00:00:00Z
            block_time       5 s on average
            sealers          3, of which 2 must run; 1 may fail
            quorum           none: without votes, even honest sealers can undo a final payment when the links between them fail
              sealer         {keys[0]}
              sealer         {keys[1]}
              sealer         {keys[2]}
            reward           6.85410196 BLOOM a block at first
            reward_halves    every 15127 blocks: after about 21 hours
            reward_ends      at height 453810, counted from genesis_time: after about 26 days
            fee_rate         none: wallets pay 1 unit a byte, but nodes accept payments without a fee
            gigabyte         costs a stranger nothing: whoever owns one unit can write it, and every node stores it
            change           at height 5000
            sealers          5, of which 3 must run; 2 may fail
            quorum           none: without votes, even honest sealers can undo a final payment when the links between them fail
              sealer         {keys[0]}
              sealer         {keys[1]}
              sealer         {keys[2]}
              sealer         {keys[3]}
              sealer         {keys[4]}
            seed             203.0.113.7:8333

            """.ReplaceLineEndings(),
            _app.Output);
    }

    [Fact]
    public async Task The_coins_of_a_network_are_explained()
    {
        var keys = Enumerable.Range(0, 2).Select(n => TestBlocks.VectorKey(n).Address).ToList();
        var network = new NetworkDefinition("shop", 1_767_225_600, 5, keys[..1], [new SealerChange(5000, keys[..1]) { Reward = 0 }], [])
        {
            Reward = 250_000_000,
            Allocations = [new(100_000_000_000_000, keys[1])],
            IdleTime = 300,
            Symbol = "SHOP",
        };
        Assert.Equal(0, await _app.Run("network", "show", _app.FileWith(System.Text.Encoding.UTF8.GetBytes(network.ToJson()))));
        Assert.EndsWith(
            $"""
              sealer         {keys[0]}
            reward           2.50000000 SHOP a block
            fee_rate         none: wallets pay 1 unit a byte, but nodes accept payments without a fee
            gigabyte         costs a stranger nothing: whoever owns one unit can write it, and every node stores it
            idle_time        300 s between blocks while there is nothing to confirm
            allocation       {keys[1]} 1000000.00000000 SHOP
            change           at height 5000
            reward           0.00000000 SHOP a block

            """.ReplaceLineEndings(),
            _app.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_file_and_a_node_the_devnet_is_explained()
    {
        _app.Variables["BLOOM_NODE"] = "";
        Assert.Equal(0, await _app.Run("network", "show", "--json"));
        var json = JsonDocument.Parse(_app.Output).RootElement;
        Assert.Equal(("devnet", ChainParameters.Devnet.GenesisHash.ToString()), (json.GetProperty("name").GetString(), json.GetProperty("genesis").GetString()));
        Assert.Equal(1, json.GetProperty("sealers").GetProperty("needed").GetInt32());
    }

    [Fact]
    public async Task Mainnet_has_no_sealers()
    {
        Assert.Equal(0, await _app.Run("network", "show", "mainnet"));
        Assert.StartsWith("none: anybody can forge blocks", _app.Fact("sealers"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"name\": \"shop\"", "\"name\": \"Shop\"", "name = \"Shop\"; accepted: 1 to 32 of a-z, 0-9 and -")]
    [InlineData("\"blockTime\": 5", "\"blockTime\": 1", "blockTime = 1; accepted: 2 to 3600 seconds, as a whole number")]
    [InlineData("\"sealers\": [", "\"sealers\": [\"abc\",", "sealers[0] = \"abc\"; accepted: an Ed25519 public key in 64 hexadecimal digits")]
    public async Task An_invalid_definition_exits_2_with_the_field_and_what_is_accepted(string valid, string invalid, string error)
    {
        Assert.Equal(0, await _app.Run("network", "new", Folder, "--sealers", "1"));
        var path = Path.Combine(Folder, "network.json");
        var json = await File.ReadAllTextAsync(path);
        Assert.Contains(valid, json, StringComparison.Ordinal);
        await File.WriteAllTextAsync(path, json.Replace(valid, invalid, StringComparison.Ordinal));
        Assert.Equal(2, await _app.Run("network", "show", path));
        Assert.Equal($"bloom: cannot use {path}: {error}{Environment.NewLine}", _app.Error);
    }

    [Fact]
    public async Task A_missing_file_exits_2()
    {
        Assert.Equal(2, await _app.Run("network", "show", _app.PathOf("none.json")));
        Assert.Equal($"bloom: cannot use {_app.PathOf("none.json")}: there is no such file{Environment.NewLine}", _app.Error);
    }
}
