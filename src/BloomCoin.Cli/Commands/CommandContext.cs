using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using BloomCoin.Chain;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;
using Spectre.Console;

namespace BloomCoin.Cli.Commands;

/// <summary>The environment of a command.</summary>
/// <param name="View">Shows the progress of an import or export.</param>
/// <param name="Output">Receives results.</param>
/// <param name="Error">Receives one line if the command fails.</param>
public sealed record CommandContext(ITransferView View, TextWriter Output, TextWriter Error)
{
    /// <summary>Returns an environment variable; null if it is not set.</summary>
    public Func<string, string?> Variable { get; init; } = Environment.GetEnvironmentVariable;

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The clock for the time limits of requests.</summary>
    public TimeProvider LimitTime { get; init; } = TimeProvider.System;

    /// <summary>Creates what sends the requests to a node.</summary>
    public Func<Uri, HttpMessageHandler> CreateHandler { get; init; } = NodeApi.CreateHandler;

    /// <summary>The terminal; null if the output is redirected.</summary>
    public IAnsiConsole? Screen { get; init; }

    /// <summary>The answers to questions of a command.</summary>
    public TextReader Input { get; init; } = TextReader.Null;

    /// <summary>The symbol of the coins on the node's network. Each answer of the node sets it.</summary>
    public string Symbol { get; set; } = NetworkDefinition.DefaultSymbol;

    /// <summary>The addresses that the user has given without check letters, with their text.</summary>
    internal Dictionary<Hash256, string> Typed { get; } = [];

    /// <summary>Reads a line from the keyboard without showing it, and ends the line on the screen; null if the input is redirected.</summary>
    public Func<string>? ReadHidden { get; init; }

    /// <summary>Whether a person types the input.</summary>
    public bool HasKeyboard => ReadHidden is not null;

    /// <summary>Receives the lines of commands that run until they are stopped.</summary>
    public TextWriter Lines { get; init; } = Output;

    /// <summary>Cancelled when the reader of the output has exited. Commands that only wait or print then end.</summary>
    public CancellationToken ReaderExited { get; init; }

    /// <summary>Asks for a password. From redirected input, takes the first line without a question.</summary>
    /// <returns>The password; null if there is none.</returns>
    public string? AskPassword(string question)
    {
        if (ReadHidden is null) return Password.ReadLine(Input);
        Error.Write(question.TrimEnd());   // the prompt adds a blank
        var password = ReadHidden();
        return password.Length > 0 ? password : null;
    }

    /// <summary>Asks a question, and returns whether the answer is yes. The end of the input means no.</summary>
    public async Task<bool> Confirm(string question, CancellationToken cancellation)
    {
        await Error.WriteAsync($"{question} [y/N] ");
        return (await Input.ReadLineAsync(cancellation))?.Trim().ToUpperInvariant() is "Y" or "YES";
    }

    /// <summary>Prints in one line what the command has changed, or why it failed, and returns the exit code.</summary>
    public int End(int code, string line)
    {
        if (code == ExitCode.Done) return Report(line, _ => Output.WriteLine(line));
        Error.WriteLine($"bloom: {line}");
        return code;
    }

    /// <summary>Prints facts about something that the command has changed, and returns the exit code.</summary>
    /// <param name="change">The change in one line, such as "paid: txid ...". If the output fails, standard error names it, so that nobody repeats it.</param>
    /// <param name="asText">Writes the facts.</param>
    public int Report(string? change, Action<FactSheet> asText)
    {
        try
        {
            asText(new FactSheet(Output, Screen) { Symbol = Symbol, Typed = Typed });
            Output.Flush();
            return ExitCode.Done;
        }
        catch (OutputException failure)
        {
            throw new OutputException(failure.Message, failure) { IsUnread = failure.IsUnread, Change = change };
        }
    }

    /// <summary>Prints JSON about something that the command has changed, and returns the exit code.</summary>
    public int Report<T>(string? change, T facts, JsonTypeInfo<T> json) =>
        Report(change, _ => Output.WriteLine(JsonSerializer.Serialize(facts, json)));

    /// <summary>Returns the exit code of a command whose output failed. A reader that has exited has what it wanted.</summary>
    public int End(int code, OutputException failure) => failure switch
    {
        { Change: { } change } => End(ExitCode.Unreported, $"{change}, but the output could not be written: {failure.Message}"),
        { IsUnread: true } => code,
        _ => End(ExitCode.Unusable, $"cannot write the output: {failure.Message}"),
    };

    /// <summary>Prints the result of a query, and returns the exit code.</summary>
    public int Show(string text)
    {
        Output.WriteLine(text);
        return ExitCode.Done;
    }

    /// <summary>Prints the result of a query as text or JSON, and returns the exit code.</summary>
    public int Show<T>(T facts, JsonTypeInfo<T> json, bool asJson, Action<T, FactSheet> asText)
    {
        if (asJson) Output.WriteLine(JsonSerializer.Serialize(facts, json));
        else asText(facts, new FactSheet(Output, Screen) { Symbol = Symbol, Typed = Typed });
        return ExitCode.Done;
    }
}

/// <summary>The exit codes of bloom, as documented in the help of the root command.</summary>
public static class ExitCode
{
    public const int Done = 0;

    /// <summary>Something was rejected or not found: for example an invalid block, insufficient funds, or an address that is not banned.</summary>
    public const int Refused = 1;

    /// <summary>The command could not run: an invalid command line or token, a node that does not answer, or a file that cannot be read or written.</summary>
    public const int Unusable = 2;

    /// <summary>The command has changed something, such as sent a payment, but its output could not be written.</summary>
    public const int Unreported = 3;

    /// <summary>A payment that can be repeated is not final yet, or an approved change not adopted. The same command continues to wait.</summary>
    public const int NotFinal = 4;

    /// <summary>
    /// Nothing was paid, because the same payment without an id was made before. Only the caller knows whether a new one is meant.
    /// </summary>
    public const int MadeBefore = 5;

    /// <summary>128 + SIGINT, the convention for a program that was stopped with Ctrl+C.</summary>
    public const int Stopped = 130;
}
