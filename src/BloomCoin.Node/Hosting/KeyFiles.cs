using BloomCoin.Grains;
using BloomCoin.Grains.Peers;
using BloomCoin.Keys;
using BloomCoin.Node.Configuration;

namespace BloomCoin.Node.Hosting;

/// <summary>Reads the keys that the settings name. A file that cannot be used stops the start with a line that names its setting.</summary>
internal static class KeyFiles
{
    /// <summary>The longest wait for an agent. The chain takes no block while a vote waits for its signature.</summary>
    private static readonly TimeSpan AgentTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Returns the key in <see cref="MiningOptions.KeyFile"/>; null if that is not set.</summary>
    public static PrivateKey? ReadSealerKey(MiningOptions mining) =>
        mining.KeyFile is { } path ? Read($"{MiningOptions.Section}:{nameof(MiningOptions.KeyFile)}", path, mining.PasswordFile) : null;

    /// <summary>Returns the key with which the node proves who it is (spec/members 1). A gateway silo never reads one.</summary>
    /// <param name="node">Names the node's own key file, if it has one.</param>
    /// <param name="mining">Names the sealer's key file and the password.</param>
    /// <param name="sealer">The key that the miners have read already; null if they do not run.</param>
    public static NodeKey ReadNodeKey(NodeOptions node, MiningOptions mining, PrivateKey? sealer)
    {
        if (!node.Roles.HasFlag(SiloRoles.Compute)) return new NodeKey(null);
        const string Setting = $"{NodeOptions.Section}:{nameof(NodeOptions.NodeKeyFile)}";
        if (node.NodeKeyFile is { } path) return new NodeKey(Read(Setting, path, mining.PasswordFile, sealer)) { Sealer = sealer };
        try
        {
            return new NodeKey(sealer ?? ReadSealerKey(mining));
        }
        catch (StartupException)
        {
            return new NodeKey(null);   // a node that does not mine has always started without its key file
        }
    }

    private static PrivateKey Read(string setting, string path, string? passwordFile, PrivateKey? other = null)
    {
        const string PasswordSetting = $"{MiningOptions.Section}:{nameof(MiningOptions.PasswordFile)}";
        var password = passwordFile is null ? null : Use(PasswordSetting, passwordFile, () => KeyFile.ReadPassword(passwordFile));
        var key = Use(setting, path, () => KeyFile.Read(path, () => password));
        if (key.Address != key.PublicKey)
        {
            throw new StartupException($"{setting} = \"{path}\" cannot be used: it signs payments for the address {key.Address}. "
                + "A node seals and connects with the key that the network's definition names, whoever spends its rewards");
        }

        if (key.Agent?.Ssh?.Path is not { } socket) return key;

        // Two keys in one agent share its client, so that their requests take turns.
        var agent = other?.Agent?.Ssh is { } shared && shared.Path == socket ? shared : new SshAgent(socket, AgentTimeout);
        return agent.OpenKey(key.Address, failsFast: true);
    }

    private static T Use<T>(string setting, string path, Func<(T? Value, string? Fault)> read)
        where T : class
    {
        string? fault;
        try
        {
            (var value, fault) = read();
            if (value is not null) return value;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            fault = exception.Message;
        }

        throw new StartupException($"{setting} = \"{path}\" cannot be used: {fault}");
    }
}
