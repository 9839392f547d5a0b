using System.Reflection;
using System.Xml.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace BloomCoin.Architecture.Tests.Reference;

/// <summary>Reads what the assemblies do not keep: XML comments, and the arguments of calls.</summary>
internal static class SourceCode
{
    private static readonly string[] Texts = [.. Repository.Sources.Select(file => File.ReadAllText(file.FullName))];

    /// <summary>Returns the syntax nodes of all source files that contain a text.</summary>
    public static IEnumerable<SyntaxNode> NodesNear(string text) =>
        Texts.Where(source => source.Contains(text)).SelectMany(source => CSharpSyntaxTree.ParseText(source).GetRoot().DescendantNodes());

    /// <summary>Returns the XML comments of the properties or the values of a type, by their names.</summary>
    public static Dictionary<string, XElement> CommentsIn(Type type) => (
        from owner in NodesNear($"{(type.IsEnum ? "enum" : "class")} {type.Name}").OfType<BaseTypeDeclarationSyntax>()
        where owner.Identifier.Text == type.Name
        from member in owner.ChildNodes()
        let name = (member as PropertyDeclarationSyntax)?.Identifier ?? (member as EnumMemberDeclarationSyntax)?.Identifier
        where name is not null
        let lines = member.GetLeadingTrivia().ToFullString().Split('\n', StringSplitOptions.TrimEntries)
        let xml = string.Join(' ', lines.Where(line => line.StartsWith("///", StringComparison.Ordinal)).Select(line => line[3..].Trim()))
        select (name.Value.Text, XElement.Parse($"<doc>{xml}</doc>", LoadOptions.PreserveWhitespace))).ToDictionary();

    /// <summary>Returns a part of a member's comment as Markdown, and fails if the part is missing.</summary>
    public static string Require(this XElement comment, string part, MemberInfo member) => ToMarkdown(comment.Element(part)
        ?? throw new InvalidOperationException($"{member.DeclaringType!.Name}.{member.Name} needs <{part}> for its reference page"));

    /// <summary>Converts code, references and links. A link names its page from the root of the repository.</summary>
    public static string ToMarkdown(XElement? element) => string.Concat((element?.Nodes() ?? []).Select(node => node switch
    {
        XElement link when link.Attribute("href") is { } page => $"[{ToMarkdown(link)}]({page.Value["docs/".Length..]})",
        XElement code => $"`{code.Attribute("cref")?.Value ?? code.Attribute("langword")?.Value ?? code.Value}`",
        _ => ((XText)node).Value,
    })).Trim();

    /// <summary>Returns the value of a string literal, or of a sum of literals.</summary>
    public static string TextOf(ExpressionSyntax expression) => expression switch
    {
        LiteralExpressionSyntax literal => literal.Token.ValueText,
        BinaryExpressionSyntax sum => TextOf(sum.Left) + TextOf(sum.Right),
        _ => throw new InvalidOperationException($"{expression} must be a literal, because a reference page shows it"),
    };
}
