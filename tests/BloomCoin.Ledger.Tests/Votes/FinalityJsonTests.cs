using System.Text.Json.Nodes;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Votes;

namespace BloomCoin.Ledger.Tests.Votes;

public sealed class FinalityJsonTests
{
    /// <summary>The causes that 0.15.0 reads.</summary>
    [Theory]
    [InlineData("NewKey"), InlineData("UsedKey"), InlineData("Restored"), InlineData("LostWrites"), InlineData("Moved")]
    [InlineData("SharedKey")]
    public void A_wait_is_written_with_its_cause_and_read_in_both_forms(string cause)
    {
        var wait = new SealerWait(Enum.Parse<WaitCause>(cause), DateTimeOffset.UnixEpoch) { IsKeyNew = true };
        var json = JsonNode.Parse(FinalityJson.Write(FinalityState.Initial(default) with { Wait = wait }))!;
        var stored = json["Wait"]!;
        Assert.Equal((cause, null), ((string?)stored["Cause"], (string?)stored["ExactCause"]));
        Assert.Equal(wait, FinalityJson.Read(json.ToJsonString(), default).Wait);

        (stored["Cause"], stored["ExactCause"]) = ("Restored", cause);
        Assert.Equal(wait, FinalityJson.Read(json.ToJsonString(), default).Wait);
    }
}
