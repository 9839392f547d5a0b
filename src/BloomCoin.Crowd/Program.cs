// The light peers of ./dev cluster. It reads one line from a file, again and again: the number of peers, then the ports of the gateways.
// Like a load balancer, each connection takes one of the ports at random. The program runs until it is killed.
// With "pay" it makes the payments of ./dev cluster instead.
using System.Globalization;
using System.Security.Cryptography;
using BloomCoin.Crowd;

const int JoiningAtOnce = 30;   // 300 a second leave a small machine time for blocks

if (args is ["pay", var urls, var keyFile, var rate] && int.TryParse(rate, out var perSecond) && perSecond is > 0 and <= Customers.MaxRate)
    return await Customers.Run([.. urls.Split(',').Select(url => new Uri(url))], keyFile, perSecond);

if (args is not [var file])
{
    await Console.Error.WriteLineAsync($"usage: BloomCoin.Crowd FILE | pay URL[,URL...] KEY_FILE PER_SECOND (1 to {Customers.MaxRate})");
    return 2;
}

Stack<CancellationTokenSource> peers = [];
int[] ports = [];
using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
while (await timer.WaitForNextTickAsync())
{
    var plan = Array.ConvertAll((await File.ReadAllTextAsync(file)).Split(' '), word => int.Parse(word, CultureInfo.InvariantCulture));
    ports = plan[1..];
    while (peers.Count > plan[0])
    {
        using var end = peers.Pop();
        await end.CancelAsync();
    }

    for (var joined = 0; joined < JoiningAtOnce && peers.Count < plan[0]; joined++)
    {
        var peer = new LightPeer(peers.Count, () => RandomNumberGenerator.GetItems<int>(ports, 1)[0]);
        peers.Push(new CancellationTokenSource());
        _ = peer.Run(peers.Peek().Token);
    }
}

return 0;
