namespace BloomCoin.Abstractions.Gateways;

/// <summary>Signs the certificates of this node's gateways with the node's key, which only compute silos have. Key: 0.</summary>
/// <remarks>Each gateway calls it when it starts and then every hour (spec/members 1).</remarks>
[Alias("credential.v1"), SilosOnly]
internal interface ICredentialGrain : IGrainWithIntegerKey
{
    /// <summary>
    /// Returns a credential for the certificate of a gateway, as VERSION carries it; null if the node has no key. The caller cannot choose
    /// the certificate: the grain gets it from the gateway (<see cref="IGatewayService.GetCertificateHash"/>).
    /// </summary>
    /// <param name="gateway">The silo of the gateway.</param>
    /// <param name="secret">A random value that only this gateway knows. It shows that the gateway itself is the caller.</param>
    /// <exception cref="UnauthorizedAccessException">The caller is not a live gateway of the cluster.</exception>
    [Alias("issue"), ResponseTimeout("00:00:05")]
    Task<byte[]?> Issue(SiloAddress gateway, Guid secret);
}
