using System.ComponentModel;
using System.ComponentModel.DataAnnotations;

namespace BloomCoin.Client.Tls;

/// <summary>
/// The PEM files for mutual TLS: this side's certificate and key, and the CAs that it accepts. Set all three, or none for plain TCP. Section
/// <c>Tls</c> of <c>Bloom:Cluster</c> in a node, and of <c>Bloom:Client</c> in a client application.
/// </summary>
public sealed class TlsFiles
{
    /// <summary>The certificate of this side. Switches on TLS, and requires <see cref="Key"/> and <see cref="Authority"/>.</summary>
    /// <value>A path, relative to the working directory; none by default.</value>
    [MinLength(1), Description("a PEM file with the certificate, followed by the intermediate certificates")]
    public string? Certificate { get; set; }

    /// <summary>The certificate's private key.</summary>
    /// <value>A path, relative to the working directory; none by default.</value>
    [MinLength(1), Description("a PEM file with the certificate's private key, not encrypted")]
    public string? Key { get; set; }

    /// <summary>The CAs that may issue the other side's certificate. The CAs of the operating system are not accepted.</summary>
    /// <value>A path, relative to the working directory; none by default.</value>
    [MinLength(1), Description("a PEM file with the root certificates of the accepted CAs")]
    public string? Authority { get; set; }
}
