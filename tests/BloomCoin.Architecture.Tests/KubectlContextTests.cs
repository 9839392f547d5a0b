using System.Text.RegularExpressions;

namespace BloomCoin.Architecture.Tests;

/// <summary>Without a context, kubectl acts on the cluster that its user has used last, which may be another network's.</summary>
public sealed partial class KubectlContextTests
{
    [Theory, MemberData(nameof(PagesTests.LinkingPages), MemberType = typeof(PagesTests))]
    public void Each_command_of_a_page_names_its_cluster(string page) => Rule.Check(
        $"No command in {page} uses the current context of kubectl.",
        "Write kubectl --context CONTEXT, or use the function kube of deploy/kubernetes/README.md.",
        Command().Matches(new MarkdownPage(page).Text.Replace("\\\n", " ", StringComparison.Ordinal)).Select(command => command.Value)
            .Where(command => !command.Contains("context ", StringComparison.Ordinal)));

    /// <summary>A program that reaches a cluster, with two or more arguments. With fewer, the text only names a command.</summary>
    [GeneratedRegex(@"\bkubectl [^ `\n]+ [^`\n]+|(?m:^ *)(helm|deploy/kubernetes/begin) .*", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Command();
}
