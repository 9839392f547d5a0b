using System.Text;
using System.Text.RegularExpressions;

namespace BloomCoin.Web;

/// <summary>Joins JavaScript modules into one script, in which each module is a function that returns its exports.</summary>
/// <remarks>
/// It accepts only the forms of import and export for which that means the same: constants, functions and classes under their own names,
/// without cycles. Only the last module may await at its top level, and a dynamic import finds only modules that are in the script.
/// </remarks>
internal sealed partial class PageScript
{
    private const RegexOptions ByLine = RegexOptions.Multiline | RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant;

    private readonly Func<string, string> _read;
    private readonly StringBuilder _script = new("const $modules = {}, $import = path => $modules[path];\n");

    /// <summary>The names that each module exports; null while its imports are being added.</summary>
    private readonly Dictionary<string, string[]?> _exports = new(StringComparer.Ordinal);

    private PageScript(Func<string, string> read) => _read = read;

    [GeneratedRegex("""^import (\{(?<names>\s*\w+(,\s*\w+)*,?\s*)\}|\* as (?<all>\w+)) from "\./(?<file>\w+\.js)";""", ByLine, -1)]
    private static partial Regex Import { get; }

    [GeneratedRegex(@"^export (?=(const|class|function|async function) (?<names>\w+)|const \{(?<names>[\w, ]+)\})", ByLine, -1)]
    private static partial Regex Export { get; }

    /// <summary>Any other import or export, and what has a meaning inside a script element.</summary>
    [GeneratedRegex(@"^\s*(import|export)\b.*|(?i:</script)|<!--", ByLine, -1)]
    private static partial Regex Unsupported { get; }

    /// <summary>Returns the script that runs a module and then the main one, each after those that it imports.</summary>
    /// <exception cref="NotSupportedException">A module has a form that would change its meaning.</exception>
    public static string Join(string module, string main, Func<string, string> read)
    {
        var joined = new PageScript(read);
        joined.Add(module);
        var last = joined.Convert(main);
        return joined._script.Append("await (async () => {\n").Append(last).Append("})();\n").ToString();
    }

    private static string[] NamesIn(Match statement) =>
        statement.Groups["names"].Value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Appends a module unless the script has it, and returns the names that it exports.</summary>
    private string[] Add(string file)
    {
        if (!_exports.TryAdd(file, null)) return _exports[file] ?? throw new NotSupportedException($"{file} is in a cycle of imports");
        string[] names = [.. Export.Matches(_read(file)).SelectMany(NamesIn)];
        var function = $"$modules[\"./{file}\"] = (() => {{\n{Convert(file)}\nreturn {{ {string.Join(", ", names)} }};\n}})();\n";
        _script.Append(function);
        return _exports[file] = names;
    }

    /// <summary>Appends what a module imports, and returns the module as the body of a function.</summary>
    private string Convert(string file)
    {
        var body = Import.Replace(Export.Replace(_read(file), ""), import =>
        {
            var (from, all) = (import.Groups["file"].Value, import.Groups["all"]);
            if (NamesIn(import).Except(Add(from), StringComparer.Ordinal).FirstOrDefault() is { } missing)
                throw new NotSupportedException($"{file} imports {missing}, which needs an export statement of its own in {from}");
            return $"const {(all.Success ? all.Value : $"{{{import.Groups["names"].Value}}}")} = $import(\"./{from}\");";
        });
        return Unsupported.Match(body) is { Success: true } form
            ? throw new NotSupportedException($"{file} cannot be put into a page because of: {form.Value.Trim()}")
            : body.Replace("await import(", "await $import(", StringComparison.Ordinal);
    }
}
