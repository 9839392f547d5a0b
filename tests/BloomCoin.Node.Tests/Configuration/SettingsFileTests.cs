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
}
