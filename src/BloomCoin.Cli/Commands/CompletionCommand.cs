using System.CommandLine;

namespace BloomCoin.Cli.Commands;

/// <summary>bloom completion SHELL</summary>
public static class CompletionCommand
{
    private const string Description = """
        Prints the shell script that completes bloom's commands, options and values.
        bash: add eval "$(bloom completion bash)" to ~/.bashrc. zsh: add eval "$(bloom completion zsh)" to ~/.zshrc, after compinit.
        fish: bloom completion fish > ~/.config/fish/completions/bloom.fish
        """;

    private const string Example = "eval \"$(bloom completion bash)\"";

    public static Command Create(CommandContext context)
    {
        var shell = new Argument<string>("SHELL") { Description = "bash, zsh or fish." };
        shell.AcceptOnlyFromAmong([.. ShellScripts.Shells]);
        var command = new Verb("completion", Description, Example) { shell };
        command.SetAction(parsed => context.Show(ShellScripts.For(parsed.GetRequiredValue(shell))));
        return command;
    }
}

/// <summary>The completion scripts. They call bloom with a [suggest] directive, so that the completions always match its commands.</summary>
public static class ShellScripts
{
    /// <summary>The beginning of the directive. The position of the cursor and the command line to complete follow it.</summary>
    public const string Question = "[suggest";

    private const string Bash = """
        _bloom_complete() {
            local IFS=$'\n'
            COMPREPLY=($(compgen -W "$("${COMP_WORDS[0]}" "[suggest:$COMP_POINT]" "$COMP_LINE" 2>/dev/null)" -- "${COMP_WORDS[COMP_CWORD]}"))
        }
        complete -o default -F _bloom_complete bloom
        """;

    private const string Zsh = """
        _bloom_complete() {
            local -a found=("${(@f)$("${words[1]}" "[suggest:$CURSOR]" "$BUFFER" 2>/dev/null)}")
            compadd -a found || _files
        }
        compdef _bloom_complete bloom
        """;

    private const string Fish = """
        complete -c bloom -a '(set -l line (commandline -cp); bloom "[suggest:"(string length -- $line)"]" "$line" 2>/dev/null)'
        """;

    private static readonly Dictionary<string, string> Scripts = new(StringComparer.Ordinal) { ["bash"] = Bash, ["zsh"] = Zsh, ["fish"] = Fish };

    public static IEnumerable<string> Shells => Scripts.Keys;

    public static string For(string shell) => Scripts[shell];
}
