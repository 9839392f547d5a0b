using BloomCoin.Node.Hosting;

namespace BloomCoin.Node.Tests.Slowness;

/// <summary>One worker must never be the reason why a node waits.</summary>
public sealed class ThreadPoolWidthTests
{
    public const string Argument = "block-workers";

    /// <param name="checks">For each check: the pool is (i)dle, a worker is (b)usy, work (w)aits too, or it waits but (m)oves.</param>
    /// <param name="widths">After each check: (n)arrow or (W)ide.</param>
    [Theory]
    [InlineData("iibbbb", "Wnnnnn")]   // a blocked worker that keeps nobody waiting
    [InlineData("iiwiwbw", "Wnnnnnn")]
    [InlineData("iiwwbbbii", "WnnWWWWWn")]
    [InlineData("iimmmmmimmmmmm", "WnnnnnnnnnnnnW")]
    [InlineData("ibiwib", "WWWWWW")]
    public void The_pool_widens_when_work_keeps_waiting_and_narrows_only_when_it_stays_idle(string checks, string widths)
    {
        var (width, completed) = (new ThreadPoolWidth(), 0);
        Assert.Equal(widths, string.Concat(checks.Select(check =>
        {
            width.Check(check == 'i' ? 0 : 1, waitingItems: check is 'w' or 'm' ? 1 : 0, check == 'm' ? ++completed : completed);
            return width.IsWide ? 'W' : 'n';
        })));
    }

    [Fact]
    public async Task With_the_settings_of_the_node_a_blocked_worker_gets_company_on_two_cores() =>
        Assert.Equal((0, ""), await RunChild(cores: 2, ("DOTNET_ThreadPool_DisableStarvationDetection", "1")));

    [Theory, InlineData(3, 9), InlineData(32, 38)]
    public async Task On_more_cores_the_pool_stays_wide(int cores, int workers) => Assert.Equal((workers, ""), await RunChild(cores));

    [Fact]
    public async Task An_operator_who_sets_the_minimum_keeps_it() =>
        Assert.Equal((5, ""), await RunChild(cores: 2, ("DOTNET_ThreadPool_ForceMinWorkerThreads", "5")));

    private static async Task<(int, string)> RunChild(int cores, params (string, string)[] variables)
    {
        var settings = Path.Combine(AppContext.BaseDirectory, "BloomCoin.Node.runtimeconfig.json");
        await using var child = ChildProcess.StartCommand(
            Argument, ["dotnet", "exec", "--runtimeconfig", settings, typeof(Program).Assembly.Location, Argument],
            environment: [("DOTNET_PROCESSOR_COUNT", $"{cores}"), .. variables]);
        return await child.ExitAndLines();
    }

    /// <summary>In the child: repeatedly waits for a narrow pool, and queues work that ends only when all of it runs at once.</summary>
    /// <returns>0, or the minimum of a pool that is left alone.</returns>
    internal static int BlockWorkers()
    {
        if (ThreadPool.SetMinThreads(1, 1)) Assert.True(ThreadPoolWidth.RetireWorkers(), "the runtime refuses a maximum of one worker");
        if (!ThreadPoolWidth.Start()) return ReadMinimum();
        using var all = new Barrier(Environment.ProcessorCount + 1);
        for (var round = 0; round < 3; round++)
        {
            Assert.True(SpinWait.SpinUntil(IsNarrow, Eventually.Limit), "the pool does not narrow");
            for (var item = 1; item < all.ParticipantCount; item++) ThreadPool.QueueUserWorkItem(_ => all.SignalAndWait());
            Assert.True(all.SignalAndWait(Eventually.Limit), "the pool does not widen");
        }

        Assert.True(SpinWait.SpinUntil(IsNarrow, Eventually.Limit), "the pool does not narrow");
        ThreadPoolWidth.StayWide();
        return SpinWait.SpinUntil(() => !IsNarrow(), Eventually.Limit) ? 0 : 1;

        static bool IsNarrow() => ReadMinimum() == 1;

        static int ReadMinimum()
        {
            ThreadPool.GetMinThreads(out var workers, out _);
            return workers;
        }
    }
}
