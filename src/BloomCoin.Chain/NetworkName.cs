using System.Buffers;

namespace BloomCoin.Chain;

/// <summary>Identifies a network as <c>Bloom:Network</c> does: <c>mainnet</c>, <c>devnet</c>, or the path of a network definition.</summary>
public static class NetworkName
{
    /// <summary>Stands for standard input.</summary>
    private const string Input = "-";

    /// <summary>Reads a network. A definition may come from a pipe, which can be read only once.</summary>
    /// <returns>The parameters, or a one-line description of what is wrong with the definition; neither if there is no such file.</returns>
    public static (ChainParameters? Parameters, string? Fault) Read(string network)
    {
        foreach (var known in (ChainParameters[])[ChainParameters.Mainnet, ChainParameters.Devnet])
        {
            if (network.Equals(known.Name, StringComparison.OrdinalIgnoreCase)) return (known, null);
        }

        if (Directory.Exists(network)) return (null, "it is a folder; accepted: the file of the definition, such as network.json");
        if (network != Input && !File.Exists(network)) return (null, null);

        // A node reads its file every few seconds. A new array of this size each time would cause full garbage collections.
        var json = ArrayPool<byte>.Shared.Rent(NetworkDefinition.MaxFileLength + 1);
        try
        {
            using var file = network == Input ? Console.OpenStandardInput() : new FileStream(network, FileMode.Open, FileAccess.Read);
            var length = file.ReadAtLeast(json, NetworkDefinition.MaxFileLength + 1, throwOnEndOfStream: false);
            return length > NetworkDefinition.MaxFileLength
                ? (null, $"the file has more than {NetworkDefinition.MaxFileLength} bytes")
                : (ChainParameters.Sealed(NetworkDefinition.Parse(json.AsSpan(0, length))), null);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException or FormatException)
        {
            return (null, exception.Message);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(json);
        }
    }
}
