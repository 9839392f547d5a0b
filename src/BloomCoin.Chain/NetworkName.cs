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
        try
        {
            using var file = network == Input ? Console.OpenStandardInput() : new FileStream(network, FileMode.Open, FileAccess.Read);
            var json = ReadBounded(file);
            return json.Length > NetworkDefinition.MaxFileLength
                ? (null, $"the file has more than {NetworkDefinition.MaxFileLength} bytes")
                : (ChainParameters.Sealed(NetworkDefinition.Parse(json)), null);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException or FormatException)
        {
            return (null, exception.Message);
        }
    }

    /// <summary>Reads to the end, or beyond the limit. The buffer starts small, because a node reads its file every few seconds.</summary>
    private static ReadOnlySpan<byte> ReadBounded(Stream file)
    {
        var json = new ArrayBufferWriter<byte>();
        while (json.WrittenCount <= NetworkDefinition.MaxFileLength && file.Read(json.GetSpan(4096)) is > 0 and var read)
            json.Advance(read);
        return json.WrittenSpan;
    }
}
