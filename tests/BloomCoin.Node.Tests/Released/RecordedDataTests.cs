using BloomCoin.Node.Tests.Processes;
using BloomCoin.Testing.Agents;

namespace BloomCoin.Node.Tests.Released;

/// <summary>On each store of each recording, the present version gives the answers of the release.</summary>
[Trait("Needs", "Time"), Trait("Needs", "PostgreSQL"), Trait("Part", "Shipping")]
public sealed class RecordedAnswersTests(PostgreSqlServer server)
{
    public static TheoryData<string> Versions => [.. Recording.Versions];

    [Theory, MemberData(nameof(Versions))]
    public async Task The_data_folder_the_backup_and_the_dump_of_a_release_open_whole(string version)
    {
        foreach (var source in (string[])[Recording.Data, Recording.Backup, Recording.Dump])
        {
            await using var recording = new Recording(version, server);
            if (source == Recording.Backup && !File.Exists(recording.PathOf(source))) continue;   // bloom backup came with 0.2.0
            var node = await recording.StartWatcher(await recording.Load(source));
            await Eventually.Passes(async () => Assert.DoesNotMatch("(?m)^restored ", (await Bloom.Run(node, "status")).Line));
            var answers = recording.Notes.Answers[source == Recording.Backup ? Recording.Data : source];
            if (source != Recording.Data) answers.Remove("proposals");   // a restore drops those that have ended by the machine's clock
            await Recording.AssertAnswers(node, answers);
        }
    }
}

/// <summary>The sealers of each recording go on with the present version, and no order of the release is paid twice.</summary>
[Trait("Needs", "Time"), Trait("Needs", "PostgreSQL"), Trait("Part", "Shipping")]
public sealed class RecordedNetworksTests(PostgreSqlServer server)
{
    public static TheoryData<string> Versions => [.. Recording.Versions];

    [Theory, MemberData(nameof(Versions)), Trait("Needs", "SshAgent")]
    public async Task What_a_release_has_begun_is_finished_once_and_a_new_order_is_paid(string version)
    {
        await using var agent = new AgentProcess();
        await using var recording = new Recording(version, server);
        await GiveKeysTo(agent, recording);
        var network = await ResumedNetwork.Start(recording);
        await network.AwaitPending();
        await network.RunCommands();
        foreach (var proposal in recording.Notes.Answers[Recording.Data]["proposals"]!["proposals"]!.AsArray())
            await network.Adopt((string)proposal!["id"]!);
        await network.RememberIds();
        await network.PayAnew();
    }

    [Fact]
    public async Task A_year_later_the_pending_payments_have_expired_and_each_repeated_order_is_still_paid_once()
    {
        await using var recording = new Recording("0.15.0", server);
        recording.Clock.Error += TimeSpan.FromDays(365);
        var network = await ResumedNetwork.Start(recording);
        await network.RunCommands();
        await network.PayAnew();
    }

    /// <remarks>The quorum needs the sealer of data-early, so it waits for the nodes that it has recorded.</remarks>
    [Theory, InlineData("copied"), InlineData("overwritten"), InlineData("stopped while it waited")]
    public async Task A_sealer_waits_on_a_store_that_may_lack_votes(string history)
    {
        await using var recording = new Recording("0.4.0", server);
        File.Copy(recording.PathOf("data-early/chain.db"), recording.PathOf("data/chain.db"), overwrite: true);
        await ResumedNetwork.AwaitWait(await (history switch
        {
            "copied" => recording.StartSealer(1, await recording.Load("data-early")),
            "overwritten" => recording.StartSealer(1, await recording.LoadInPlace("data")),
            _ => recording.StartSealer(3, await recording.LoadInPlace("data-waiting")),
        }));
    }

    /// <summary>Starts the agent that key files name. Its keys are in the files beside them.</summary>
    private static async Task GiveKeysTo(AgentProcess agent, Recording recording)
    {
        var seeds = Directory.GetFiles(recording.Folder, "*.key.seed");
        if (seeds is not []) await agent.Start();
        foreach (var seed in seeds)
        {
            agent.MoveKey(seed);
            var file = Path.ChangeExtension(seed, null);
            await File.WriteAllTextAsync(file, (await File.ReadAllTextAsync(file)).Replace("/tmp/bloom-agent.sock", agent.Socket));
        }
    }
}
