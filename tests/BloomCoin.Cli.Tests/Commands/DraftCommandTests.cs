using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>What the commands do with the files of drafts and keys, on the devnet, which has no votes.</summary>
public sealed class DraftCommandTests : IDisposable
{
    private readonly FakeNode _node = new([.. TestBlocks.Chain(10).Select(block => block.Bytes.ToArray())]);
    private readonly PrivateKey _key = TestBlocks.VectorKey(0);
    private readonly TestApp _app;

    public DraftCommandTests()
    {
        _app = new(_node);
        KeyFile.Create(Key, _key);
        _node.Waiting.Add(TestBlocks.Spend(TestBlocks.Somewhere(1), 500_000_000, _key.Address));
    }

    private string Key => _app.PathOf("my.key");

    private string Draft => _app.PathOf("order.json");

    public void Dispose()
    {
        _app.Dispose();
        _key.Dispose();
    }

    [Fact]
    public async Task A_signed_file_keeps_its_signatures_and_is_not_overwritten_by_other_bytes()
    {
        Assert.Equal((0, 0, 0), (await Write("2"), await Write("1"), await Sign(Key)));
        Assert.Contains("one draft", _app.Fact("note"), StringComparison.Ordinal);
        var signed = await File.ReadAllBytesAsync(Draft);

        Assert.Equal((0, 2), (await Write("1"), await Write("2")));
        Assert.Contains("it has signatures for other bytes", _app.Error, StringComparison.Ordinal);
        Assert.Equal(2, await _app.Run("cancel", Key, "one", "--draft", Draft));
        Assert.Equal(signed, await File.ReadAllBytesAsync(Draft));
    }

    [Fact]
    public async Task A_signature_is_saved_although_the_next_key_fails()
    {
        Assert.Equal((0, 2), (await Write("1"), await Sign(Key, _app.PathOf("none.key"))));
        Assert.True(OrderDraft.TryRead(await File.ReadAllBytesAsync(Draft), out var draft, out var fault), fault);
        Assert.Equal([_key.PublicKey], draft.SignedBy);
    }

    [Fact, NeedsLinux("symbolic links and modes")]
    public async Task A_draft_is_private_and_no_link_makes_it_overwrite_a_key()
    {
        var before = await File.ReadAllBytesAsync(Key);
        File.CreateSymbolicLink($"{Draft}.partial", Key);
        Assert.Equal((0, 0), (await Write("1"), await Sign(Key)));
        if (!OperatingSystem.IsWindows()) Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Draft));

        File.Delete(Draft);
        File.CreateSymbolicLink(Draft, Key);
        Assert.Equal(2, await Write("1"));
        Assert.Equal(before, await File.ReadAllBytesAsync(Key));
    }

    [Fact]
    public async Task A_signer_is_shown_the_remarks_and_what_a_network_without_votes_leaves_unchecked()
    {
        Assert.Equal(0, await _app.Run("pay", Key, TestApp.Bob, "1", "--id", "\u0412ANK-1", "--draft", Draft));
        using var signer = new TestApp(node: null);
        Assert.Equal(0, await signer.Run("sign", Draft, "--network", "devnet"));
        Assert.EndsWith(@"\u0412ANK-1", signer.Fact("warning"), StringComparison.Ordinal);
        Assert.StartsWith("that the coins are of this network", signer.Fact("not checked"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cancellation_that_is_not_made_does_not_end_as_if_the_id_were_paid()
    {
        Assert.Equal(2, await _app.Run("cancel", Key, "one", "--fee-rate", "100000", "--draft", Draft));
        Assert.Contains("would be enough", _app.Error, StringComparison.Ordinal);
        Assert.Equal((0, 2), (await _app.Run("cancel", Key, "one", "--draft", Draft), await _app.Run("submit", Draft)));
        Assert.Contains("must be signed", _app.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("never", _app.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_repeated_rekey_needs_the_password_only_once()
    {
        using PrivateKey plain = PrivateKey.Generate(), next = plain.For(_key.Address);
        KeyFile.Create(_app.PathOf("old.key"), _key, "secret");
        KeyFile.Create(_app.PathOf("new.key"), next, "secret");
        _app.Input = new StringReader("secret\n");
        Assert.Equal(1, await _app.Run("rekey", _app.PathOf("old.key"), _app.PathOf("new.key")));
        Assert.Contains("does not let an address change its signers", _app.Error, StringComparison.Ordinal);   // both keys were opened
    }

    private Task<int> Write(string amount) => _app.Run("pay", Key, TestApp.Bob, amount, "--id", "one", "--draft", Draft);

    private Task<int> Sign(params string[] keys) => _app.Run(["sign", Draft, .. keys, "--network", "devnet", "--yes"]);
}
