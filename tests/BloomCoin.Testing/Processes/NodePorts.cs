namespace BloomCoin.Testing.Processes;

/// <summary>The four ports of one node.</summary>
public sealed record NodePorts(int Gateway, int Http, int Silo, int Client)
{
    private const string Loopback = "127.0.0.1";

    /// <summary>The address of the node. It differs from loopback if the node runs on a separate host.</summary>
    public string Address { get; init; } = Loopback;

    /// <summary>The address for HTTP; null for the same address.</summary>
    public string? HttpAddress { get; init; }

    /// <summary>An address to advertise instead. The node then listens on 0.0.0.0, as the image does.</summary>
    public string? Advertised { get; init; }

    public string GatewayAddress => $"{Address}:{Gateway}";

    /// <summary>The host and port for HTTP.</summary>
    public string HttpEndpoint => $"{HttpAddress ?? Address}:{Http}";

    public string ClientAddress => $"{Address}:{Client}";

    public IEnumerable<string> Arguments =>
    [
        $"--Bloom:Gateway:Listen={Address}:{Gateway}",
        $"--Bloom:Http:Listen={HttpAddress ?? Address}:{Http}",
        $"--Bloom:Cluster:SiloPort={Silo}",
        $"--Bloom:Cluster:ClientPort={Client}",
        .. Address == Loopback ? Array.Empty<string>() : [$"--Bloom:Cluster:AdvertisedAddress={Address}"],
        .. Advertised is null ? Array.Empty<string>() :
        [
            $"--Bloom:Cluster:AdvertisedAddress={Advertised}",
            $"--Bloom:Gateway:Listen=0.0.0.0:{Gateway}",
            $"--Bloom:Http:Listen=0.0.0.0:{Http}",
        ],
    ];

    /// <summary>Returns four ports that no other test gets.</summary>
    public static NodePorts Free()
    {
        var first = ReservedPorts.Take(4);
        return new NodePorts(first, first + 1, first + 2, first + 3);
    }
}
