using System.Globalization;
using System.Net;

namespace BloomCoin.Wallet.Reading;

/// <summary>What the node has last said about being current.</summary>
internal sealed class NodeLag
{
    /// <summary>The header of a node that is not current.</summary>
    public const string Header = "Bloom-Behind";

    public int Blocks { get; private set; }

    public string? Reason { get; set; }

    /// <summary>The reason in the last answer that had one, although a later answer may be from a node that is current.</summary>
    public string? AnyReason { get; private set; }

    /// <summary>Returns why an answer may be out of date; null if its node is current.</summary>
    public static string? ReasonOf(HttpResponseMessage answer) => !answer.Headers.TryGetValues(Header, out var blocks) ? null
        : answer.Headers.TryGetValues("Bloom-Behind-Reason", out var reasons) ? reasons.First()
        : $"the node is at least {blocks.First()} blocks behind";

    public void Read(HttpResponseMessage answer)
    {
        var isBehind = answer.Headers.TryGetValues(Header, out var values);
        if (!isBehind && !answer.IsSuccessStatusCode && answer.StatusCode != HttpStatusCode.NotFound) return;   // it may be from a proxy
        Blocks = int.TryParse(values?.First(), CultureInfo.InvariantCulture, out var blocks) ? blocks : 0;
        Reason = ReasonOf(answer);
        AnyReason = Reason ?? AnyReason;
    }
}
