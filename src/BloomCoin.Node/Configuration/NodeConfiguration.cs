using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Node.Hosting;
using Microsoft.Extensions.Configuration.EnvironmentVariables;
using Microsoft.Extensions.FileProviders;
using Microsoft.Extensions.FileProviders.Physical;

namespace BloomCoin.Node.Configuration;

/// <summary>
/// Reads the configuration from the files in appsettings/, the operator's file, the environment and the command line. Later sources override earlier ones.
/// </summary>
internal static class NodeConfiguration
{
    private const string EnvironmentVariable = "DOTNET_ENVIRONMENT", SettingsVariable = "BLOOM_SETTINGS";

    /// <summary>
    /// The token that the package has generated. Unlike other variables it yields to the operator's file, which may replace it.
    /// </summary>
    private const string DefaultTokenVariable = "BLOOM_DEFAULT_TOKEN";

    /// <summary>The first parts of keys that belong to the framework.</summary>
    private static readonly string[] FrameworkRoots = ["Logging", "environment", "contentRoot", "applicationName"];

    private static readonly string Files = Path.Combine(AppContext.BaseDirectory, "appsettings");

    /// <summary>The environment, which selects the second appsettings file: the value of DOTNET_ENVIRONMENT, or Production.</summary>
    public static string Environment => System.Environment.GetEnvironmentVariable(EnvironmentVariable)?.Trim() is { Length: > 0 } chosen ? chosen : Environments.Production;

    /// <summary>The operator's own file, which an upgrade does not replace: the value of BLOOM_SETTINGS; null if there is none.</summary>
    public static string? SettingsFile =>
        System.Environment.GetEnvironmentVariable(SettingsVariable)?.Trim() is { Length: > 0 } path ? Path.GetFullPath(path) : null;

    /// <summary>
    /// Removes the variables from this process that belong to another node, such as the machine's service or that of a container.
    /// </summary>
    public static void IgnoreEnvironment()
    {
        var settings = System.Environment.GetEnvironmentVariables().Keys.Cast<string>().Where(name =>
            name.Replace("__", ":", StringComparison.Ordinal) is var key
            && (key.StartsWith($"{NodeOptions.Section}:", StringComparison.OrdinalIgnoreCase)
                || IgnoredSettings.PlaceOfVariable(key) is not null));
        foreach (var name in settings.Concat([EnvironmentVariable, SettingsVariable, DefaultTokenVariable]))
            System.Environment.SetEnvironmentVariable(name, null);
    }

    /// <summary>Reads and checks the configuration.</summary>
    /// <param name="args">The command line.</param>
    /// <param name="network">The configured network. Its definition is read only once, because it may come from a pipe.</param>
    /// <exception cref="StartupException">The configuration is invalid. The exception has a line for each error.</exception>
    public static IConfigurationRoot ReadChecked(string[] args, out ChainParameters network) => ReadChecked(args, Environment, out network);

    /// <inheritdoc cref="ReadChecked(string[], out ChainParameters)"/>
    internal static IConfigurationRoot ReadChecked(string[] args, string environment, out ChainParameters network)
    {
        var mistakes = UnknownArguments(args).Select(Refuse).ToList();
        if (FileOf(environment) is null && !environment.Equals(Environments.Production, StringComparison.OrdinalIgnoreCase))
            mistakes.Add($"{EnvironmentVariable} = \"{environment}\"; accepted: {string.Join(", ", Names().Order(StringComparer.Ordinal))}");

        var configuration = Read(args, environment);
        if (WrittenSettings.FindGarbled(configuration).ToList() is [_, ..] garbled) throw new StartupException([.. mistakes, .. garbled]);
        var check = ConfigurationCheck.Of(configuration);
        mistakes.AddRange(check.Errors);
        network = check.Network ?? ChainParameters.Devnet;
        return mistakes.Count > 0 ? throw new StartupException(mistakes) : configuration;
    }

    /// <summary>Returns the options of a section.</summary>
    public static T Bind<T>(this IConfiguration configuration, string section)
        where T : new() => configuration.GetSection(section).Get<T>() ?? new T();

    public static IConfigurationRoot Read(string[] args, string environment) => Read(args, environment, Path.Combine(Files, "appsettings.json"));

    /// <exception cref="StartupException">A file cannot be read.</exception>
    internal static IConfigurationRoot Read(string[] args, string environment, string first)
    {
        var sources = new ConfigurationBuilder().AddJsonFile(first, optional: false);
        if (FileOf(environment) is { } file) sources.AddJsonFile(file, optional: false);
        if (System.Environment.GetEnvironmentVariable(DefaultTokenVariable) is { } token)
            sources.AddInMemoryCollection([new($"{HttpOptions.Section}:{nameof(HttpOptions.Token)}", token)]);
        if (SettingsFile is { } own && Path.GetPathRoot(own) is { } root)   // the usual provider does not find a name that begins with a dot
            sources.AddJsonFile(new PhysicalFileProvider(root, ExclusionFilters.None), own[root.Length..], optional: false, reloadOnChange: false);
        try
        {
            sources.Add(new NodeVariables()).AddCommandLine([.. args.Where(argument => !IsShort(argument))]);
            var written = sources.Build();
            return new ReadSettings(Ports.FollowAdvertisedAddress(WrittenSettings.Normalize(written)), IgnoredSettings.Find(written));
        }
        catch (Exception exception) when (exception is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            var cause = exception.GetBaseException();
            var reason = cause is JsonException { LineNumber: { } line } ? $"line {line + 1} is not valid JSON: {cause.Message.Split(" LineNumber:")[0]}" : cause.Message;
            throw new StartupException(cause == exception ? reason : $"{exception.Message.TrimEnd('.')}: {reason}", exception);
        }
    }

    /// <summary>
    /// Returns the arguments that set no known key, which the framework would ignore. They are returned without their values, because one may be the
    /// secret of a mistyped key.
    /// </summary>
    public static IEnumerable<string> UnknownArguments(string[] args)
    {
        for (var index = 0; index < args.Length; index++)
        {
            var name = args[index].TrimStart('-', '/');
            var root = name.Split(':', '=')[0];
            var isKey = !IsShort(args[index])
                && (root.Equals(NodeOptions.Section, StringComparison.OrdinalIgnoreCase) || FrameworkRoots.Contains(root, StringComparer.OrdinalIgnoreCase));
            var hasValue = name.Contains('=', StringComparison.Ordinal);
            var takesNext = !hasValue && name.Length < args[index].Length && index + 1 < args.Length;
            if (isKey && hasValue) continue;
            if (!isKey || !takesNext) yield return args[index].Split('=')[0];
            if (takesNext || (!hasValue && index + 1 < args.Length && !args[index + 1].StartsWith('-'))) index++;   // skip its value
        }
    }

    private static string Refuse(string argument)
    {
        var key = argument.TrimStart('-', '/');
        return SettingPlaces.Of(key) is { } place && !key.StartsWith(place, StringComparison.OrdinalIgnoreCase)
            ? $"{argument}: unknown argument; its place is {place}"
            : $"{argument}: unknown argument; set keys in this form: --Bloom:Network=mainnet";
    }

    /// <summary>Returns whether an argument begins with a single dash, which the framework does not accept before a key.</summary>
    private static bool IsShort(string argument) => argument.StartsWith('-') && !argument.StartsWith("--", StringComparison.Ordinal);

    /// <summary>Returns the file of an environment, in whatever case its name is written; null if there is none.</summary>
    private static string? FileOf(string environment) =>
        Names().FirstOrDefault(name => name.Equals(environment, StringComparison.OrdinalIgnoreCase)) is { } name ? Path.Combine(Files, $"appsettings.{name}.json") : null;

    private static IEnumerable<string> Names() =>
        Directory.EnumerateFiles(Files, "appsettings.*.json").Select(file => Path.GetFileNameWithoutExtension(file)["appsettings.".Length..]);
}

/// <summary>
/// The environment variables, except BLOOM. Scripts use that name for the program, and .NET would take it for the section.
/// </summary>
internal sealed class NodeVariables : EnvironmentVariablesConfigurationProvider, IConfigurationSource
{
    public IConfigurationProvider Build(IConfigurationBuilder builder) => this;

    public override void Load()
    {
        base.Load();
        Data.Remove(NodeOptions.Section);
    }
}
