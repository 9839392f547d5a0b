using System.Text.RegularExpressions;
using k8s;
using k8s.Models;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>Reads Kubernetes objects, and rejects misspelled fields, wrong types, duplicate keys and unknown kinds, as an API server does.</summary>
internal static partial class StrictYaml
{
    /// <summary>Reads one object.</summary>
    /// <exception cref="InvalidDataException">An API server would reject the object. The message names it and the mistake.</exception>
    public static IKubernetesObject<V1ObjectMeta> Read(string document)
    {
        try
        {
            var read = (IKubernetesObject<V1ObjectMeta>)KubernetesYaml.LoadAllFromString(document, CustomResource.Kinds, strict: true).Single();
            var yaml = new YamlStream();
            yaml.Load(new StringReader(document));
            foreach (var (path, value) in Scalars(yaml.Documents[0].RootNode, ""))
            {
                if (value.Style == ScalarStyle.Plain && StringPath().IsMatch(path) && OtherType().IsMatch(value.Value!))
                    throw new InvalidDataException($"{Title(document)}: {path} = {value.Value} needs quotes to be a string");
            }

            return read;
        }
        catch (Exception exception) when (exception is YamlException or KeyNotFoundException)
        {
            throw new InvalidDataException($"{Title(document)}: {exception.Message} {exception.GetBaseException().Message}", exception);
        }
    }

    /// <summary>Returns the kind and name of an object that may be invalid, such as Service/peers.</summary>
    public static string Title(string document) =>
        $"{KindLine().Match(document).Groups["value"].Value}/{NameLine().Match(document).Groups["value"].Value}";

    private static IEnumerable<(string Path, YamlScalarNode Value)> Scalars(YamlNode node, string path) => node switch
    {
        YamlMappingNode map => map.SelectMany(member => Scalars(member.Value, $"{path}.{member.Key}")),
        YamlSequenceNode list => list.SelectMany((item, index) => Scalars(item, $"{path}[{index}]")),
        YamlScalarNode scalar => [(path, scalar)],
        _ => [],
    };

    /// <summary>Members that contain only strings. KubernetesClient converts other scalars silently; an API server rejects them.</summary>
    [GeneratedRegex(@"\.(metadata|data|env|args|selector|matchLabels|nodeSelector|parameters)\b", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex StringPath();

    /// <summary>What YAML 1.1 reads as null, a Boolean or a number when it is not quoted.</summary>
    [GeneratedRegex(
        @"^(|~|null|true|false|yes|no|on|off|[-+]?(0x[\da-f]+|\d[\d_]*(\.\d*)?(e[-+]?\d+)?|\.\d+))$",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase, Timeout.Infinite)]
    private static partial Regex OtherType();

    [GeneratedRegex("^kind: (?<value>.+)$", RegexOptions.ExplicitCapture | RegexOptions.Multiline, Timeout.Infinite)]
    private static partial Regex KindLine();

    [GeneratedRegex("^  name: (?<value>.+)$", RegexOptions.ExplicitCapture | RegexOptions.Multiline, Timeout.Infinite)]
    private static partial Regex NameLine();
}
