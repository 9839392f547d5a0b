using System.Text;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Configuration;

public sealed class SettingsFileTests
{
    [Fact]
    public async Task A_node_whose_settings_name_no_network_says_so_however_the_file_was_saved()
    {
        using var store = NodeStore.Sqlite();
        var file = Path.Combine(store.Directory, ".settings.json");
        await File.WriteAllTextAsync(file, "// ours\r\n{ \"Bloom\": { \"Network\": \" None \", } }", Encoding.Unicode);
        await using var health = ChildProcess.Start("BloomCoin.Node", ["--health"], environment: [("BLOOM_SETTINGS", file)]);
        Assert.Equal((1, $"not ready: this node follows nothing until Bloom:Network in {file} names a network"), await health.ExitAndLines());
    }

    [Theory, InlineData("Bücher", "save the settings as UTF-8"), InlineData(@"a\u0000b", "contains a NUL character")]
    public async Task A_garbled_path_stops_the_start_before_a_store_is_created(string folder, string advice)
    {
        using var store = NodeStore.Sqlite();
        var file = Path.Combine(store.Directory, "settings.json");
        await File.WriteAllTextAsync(file, $$"""{ "Bloom": { "DataDirectory": "{{store.Directory}}/{{folder}}" } }""", Encoding.Latin1);
        await using var node =
            ChildProcess.Start("BloomCoin.Node", [.. NodePorts.Free().Arguments], environment: [("BLOOM_SETTINGS", file)]);
        Assert.Matches($"Bloom:DataDirectory .*{advice}", (await node.ExitAndLines()).Lines);
        Assert.Empty(Directory.GetDirectories(store.Directory));
    }
}
