using BloomCoin.Api;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Web.Tests;

public sealed class StoppingNodeTests
{
    private const string Token = "the secret of the node";

    [Theory, InlineData(24, true), InlineData(26, false)]
    public async Task A_stream_ends_at_once_and_a_backup_that_has_begun_gets_most_of_the_time_of_the_stop(int seconds, bool isWhole)
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var server =
            await NodeServer.Start(SilentNode.Make().Client, Token, settings: web => web with { CopyDatabase = CopyLargeDatabase });
        using var http = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", Token) } };
        await using var backup = await http.GetStreamAsync($"{server.Address}/api/v1/backup", cancellation);
        await using var live = await http.GetStreamAsync($"{server.Address}/live", cancellation);

        server.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        await live.CopyToAsync(Stream.Null, cancellation).WaitAsync(Eventually.Limit, cancellation);
        ((FakeTimeProvider)server.Services.GetRequiredService<TimeProvider>()).Advance(TimeSpan.FromSeconds(seconds));

        using var file = new MemoryStream();
        var failure = await Record.ExceptionAsync(() => backup.CopyToAsync(file, cancellation));
        if (isWhole) Assert.Equal(7, (await BackupLabel.Read(file, Stream.Null, cancellation)).Height);
        else Assert.IsType<IOException>(failure, exactMatch: false);
    }

    /// <summary>Returns more than the buffers of two sockets hold, so that the answer stays open until it is read.</summary>
    internal static (Stream Database, int Height) CopyLargeDatabase() => (new MemoryStream(new byte[32 << 20]), 7);
}
